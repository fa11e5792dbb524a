//! Background tasks and threads. Their work is boxed, so the code that runs it is compiled once and not for each caller.

use super::mutex::locked;
use std::pin::Pin;
use std::sync::{Arc, Mutex};
use tokio::runtime::Runtime;
use tokio::task::JoinHandle;

/// The future of every task.
pub type Work = Pin<Box<dyn Future<Output = ()> + Send>>;

/// Starts a task.
pub fn spawn(work: impl Future<Output = ()> + Send + 'static) -> JoinHandle<()> {
    start(Box::pin(work))
}

fn start(work: Work) -> JoinHandle<()> {
    tokio::spawn(work)
}

/// Runs blocking work on a thread of the runtime's pool; `None` if it panicked.
pub async fn blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Option<T> {
    let result = Arc::new(Mutex::new(None));
    let place = result.clone();
    block(Box::new(move || {
        let done = work();
        *locked(&place) = Some(done);
    }))
    .await;
    locked(&result).take()
}

fn block(work: Box<dyn FnOnce() + Send>) -> Work {
    let ended = tokio::task::spawn_blocking(work);
    Box::pin(async move { drop(ended.await) })
}

/// Starts a thread with this name.
pub(crate) fn thread(
    name: &str,
    run: Box<dyn FnOnce() + Send>,
) -> std::io::Result<std::thread::JoinHandle<()>> {
    std::thread::Builder::new().name(name.to_owned()).spawn(run)
}

/// A runtime that one of its own tasks may drop: it does not wait for its threads.
pub struct Threads(Option<Runtime>);

impl From<Runtime> for Threads {
    fn from(runtime: Runtime) -> Threads {
        Threads(Some(runtime))
    }
}

impl std::ops::Deref for Threads {
    type Target = Runtime;
    fn deref(&self) -> &Runtime {
        self.0.as_ref().expect("the threads exist until they are dropped")
    }
}

impl Drop for Threads {
    fn drop(&mut self) {
        self.0.take().into_iter().for_each(Runtime::shutdown_background);
    }
}
