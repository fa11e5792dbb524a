//! Optional arguments of methods.
//!
//! These structs have the usual fields of a command; its struct in [`verbs`](crate::verbs) has all of them.

use crate::verbs::some;

/// Declares some fields of a command as a struct of their own. If a field's type changes in the command, this no longer compiles.
macro_rules! options {
    ($(#[doc = $about:literal])* $name:ident of $verb:ty { $($(#[doc = $doc:literal])* $field:ident: $kind:ty,)* }) => {
        $(#[doc = $about])*
        #[derive(Clone, Debug, Default)]
        pub struct $name { $($(#[doc = $doc])* pub $field: $kind,)* }

        impl $name {
            /// The command with these fields.
            fn verb(&self) -> $verb {
                let mut verb = <$verb>::default();
                $(verb.$field = self.$field.clone();)*
                verb
            }
        }
    };
}
pub(crate) use options;

/// Declares the options of a claim, with one type for each kind of work so that they cannot be mixed up.
macro_rules! claims {
    ($($(#[doc = $about:literal])* $name:ident)*) => {$(
        $(#[doc = $about])*
        ///
        /// Zero milliseconds: the node's default.
        #[derive(Clone, Debug)]
        pub struct $name {
            /// The largest number of items to take.
            pub max: u32,
            /// How long the lease lasts unless it is extended, in milliseconds. Zero: the default of the space or the stage.
            pub lease_ms: u64,
            /// How long to wait when there is nothing to take, in milliseconds. Zero: do not wait.
            pub wait_ms: u64,
            /// Binds the leases to this session; needs a joined agent.
            pub session: bool,
        }

        impl Default for $name {
            /// One item, the default lease, no waiting, not bound to a session.
            fn default() -> Self {
                $name { max: 1, lease_ms: 0, wait_ms: 0, session: false }
            }
        }

        impl $name {
            /// The fields `max`, `lease_ms` and `wait_ms` of the command.
            pub(crate) fn numbers(&self) -> (Option<u64>, Option<u64>, Option<u64>) {
                (Some(self.max.into()), some(self.lease_ms), some(self.wait_ms))
            }
        }
    )*};
}

claims! {
    /// How to claim tasks of a queue.
    Claim
    /// How to receive messages.
    Receive
    /// How to take jobs of a pipeline stage.
    Take
}
