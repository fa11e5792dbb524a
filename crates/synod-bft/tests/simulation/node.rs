//! One simulated node: an engine, its host, and two disk logs on a disk that can crash.

use std::sync::Arc;
use std::time::Duration;

use synod_bft::{Config, Engine, Key, Signer};
use synod_log::logs::disk::simulated::{SimulatedDisk, Survival};
use synod_log::{DiskLog, Log, Options};

use crate::app::App;
use crate::forge::{self, SPACE};

pub const TIMEOUT: Duration = Duration::from_millis(200);

pub struct Node {
    pub signer: Signer,
    pub app: App,
    pub disk: SimulatedDisk,
    /// `None` while the node is down.
    pub engine: Option<Engine>,
    /// The disk has been told to fail, so errors are expected.
    pub is_doomed: bool,
    /// The number in the name of the `votes` directory. Changing it loses the votes.
    pub votes_dir: u32,
    pub tick_at: Duration,
}

impl Node {
    pub fn new(index: usize, founders: u16) -> Node {
        let (signer, app) = (forge::signer(index), App { founders, ..App::default() });
        let disk = SimulatedDisk::new();
        Node { signer, app, disk, engine: None, is_doomed: false, votes_dir: 0, tick_at: Duration::ZERO }
    }

    /// Opens the logs and the engine; `None` when the disk fails. The caller begins the height.
    pub fn open(&self) -> Option<Engine> {
        let log = |dir: String| {
            let files = Arc::new(self.disk.clone());
            let small =
                Options { segment_min: 0, segment_max: 16 << 10, reserve: 0, files, ..Options::default() };
            self.expect(DiskLog::open(dir, small)).map(|log| Box::new(log) as Box<dyn Log>)
        };
        let config = Config { space: SPACE, signer: self.signer.clone(), timeout: TIMEOUT };
        self.expect(Engine::open(config, log(format!("/votes-{}", self.votes_dir))?, log("/proofs".into())?))
    }

    /// Only a failing disk may cause an error.
    pub fn expect<T>(&self, result: Result<T, impl std::error::Error>) -> Option<T> {
        result.inspect_err(|error| assert!(self.is_doomed, "error on a healthy disk: {error}")).ok()
    }

    /// Lets the disk fail at its nth changing call from now, from 1.
    pub fn doom(&mut self, nth: u64) {
        if !self.is_doomed {
            self.disk.die_at(self.disk.calls() + nth);
            self.is_doomed = true;
        }
    }

    pub fn crash(&mut self, survival: Survival) {
        self.disk = self.disk.after_crash(survival);
        (self.engine, self.is_doomed, self.app.is_between_heights) = (None, false, false);
    }

    pub fn members(&self, keys: &[Key]) -> Vec<Key> {
        self.app.members().into_iter().map(|node| keys[node]).collect()
    }
}
