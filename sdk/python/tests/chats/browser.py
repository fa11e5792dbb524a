"""Starts the browser of this machine."""

import shutil

from playwright.sync_api import Browser, Playwright

# The first is the same engine without a window around the page, and needs less processor time.
PROGRAMS = ["chromium-headless-shell", "chromium", "chromium-browser"]


def launch(playwright: Playwright) -> Browser:
    return playwright.chromium.launch(executable_path=next(filter(None, map(shutil.which, PROGRAMS)), None))
