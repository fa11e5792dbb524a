//! Completes an outcome for its caller.

use super::restored;
use crate::common::fault::Fault;
use crate::handle::Handle;
use crate::space::queues::pending::{Outcome, Settled};
use synod_core::catalogue::Spec;
use synod_core::need::Need;

impl Handle {
    /// Opens the secret in a reply, or explains a refusal. The other arguments are those of [`Handle::prepare`].
    pub async fn finish(
        &self,
        principal: &str,
        spec: &Spec,
        fields: &str,
        settled: &mut Settled,
    ) -> Result<(), Fault> {
        match &mut settled.outcome {
            Outcome::Replied { json } | Outcome::Repeated { json, .. } if spec.has(Need::Secret) => {
                *json = self.shared.files.seal.reply(json, &self.shared.name)?;
            }
            Outcome::Refused { refusal, .. } if restored::may_explain(refusal) => {
                Box::pin(restored::explain(self, principal, spec, fields, refusal)).await;
            }
            _ => {}
        }
        Ok(())
    }
}
