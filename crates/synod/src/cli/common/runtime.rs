//! Runs the futures of a command.

use super::exit::Failure;
use tokio::runtime::Runtime;

/// Runs a future on this thread, without a thread pool that a short command would have to stop.
pub(crate) fn quick<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let runtime = runtime()?;
    let result = runtime.block_on(work);
    // A thread may still be blocked on standard input; do not wait for it.
    runtime.shutdown_background();
    result
}

/// A single-threaded runtime.
pub(crate) fn runtime() -> Result<Runtime, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| Failure::fault(format!("cannot start the runtime: {error}")))
}
