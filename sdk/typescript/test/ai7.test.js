// Version 7 of the Vercel AI SDK.

import { testVersion } from "./support/ai-versions.js";

testVersion("7", "ai7");
