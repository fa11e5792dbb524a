//! One handle for each state machine, with its commands and queries as methods. Most of them are generated in [`crate::verbs`]; the others are in the file of the machine.

use crate::space::Space;

macro_rules! handles {
    ($($(#[$about:meta])* $name:ident: $handle:ident;)*) => {
        $($(#[$about])*
        #[derive(Clone, Copy, Debug)]
        pub struct $handle<'s> {
            pub(crate) space: &'s Space,
        })*

        impl Space {
            $($(#[$about])*
            pub fn $name(&self) -> $handle<'_> {
                $handle { space: self }
            })*
        }
    };
}

handles! {
    /// Settings, credentials and rights of the space.
    admin: Admin;
    /// Agents. To open and end a session, see [`Space::join`].
    agents: Agents;
    /// Work queues.
    queue: Queues;
    /// Key-value state.
    kv: Kv;
    /// Mail. Messages are read from the mailbox of this agent.
    mail: Mail;
    /// Locks.
    lock: Locks;
    /// Topics.
    topic: Topics;
    /// Journals.
    journal: Journals;
    /// Blobs: files and other large content, by hash.
    blob: Blobs;
    /// Elections.
    election: Elections;
    /// Schedules.
    schedule: Schedules;
    /// Ballots.
    ballot: Ballots;
    /// Pipelines.
    pipeline: Pipelines;
    /// Documents that merge.
    doc: Docs;
    /// Texts that many agents edit.
    text: Texts;
    /// Balances and transfers.
    ledger: Ledgers;
    /// Auctions.
    auction: Auctions;
    /// Pauses, budgets and approvals.
    fleet: Fleet;
}
