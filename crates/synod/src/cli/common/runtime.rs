//! Runs the futures of a command.

use super::exit::Failure;
use std::pin::Pin;
use tokio::runtime::Runtime;

/// Runs a future on this thread, without a thread pool that a short command would have to stop.
pub(crate) fn quick<T>(work: impl Future<Output = Result<T, Failure>>) -> Result<T, Failure> {
    let runtime = runtime()?;
    let result = wait(&runtime, work);
    // A thread may still be blocked on standard input; do not wait for it.
    runtime.shutdown_background();
    result
}

/// Runs a future on this thread. It is boxed, so that the runtime's code is compiled for one type of future.
pub(crate) fn wait<T>(runtime: &Runtime, work: impl Future<Output = T>) -> T {
    let mut done = None;
    drive(runtime, Box::pin(async { done = Some(work.await) }));
    done.expect("the runtime returns when the work is done")
}

fn drive(runtime: &Runtime, work: Pin<Box<dyn Future<Output = ()> + '_>>) {
    runtime.block_on(work);
}

/// A single-threaded runtime.
pub(crate) fn runtime() -> Result<Runtime, Failure> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    runtime.map_err(|error| Failure::fault(format!("cannot start the runtime: {error}")))
}
