//! The spec of a command, query or event, and the macros with which a machine declares them.

use crate::need::Need;
use crate::record::Field;
use crate::refusal::Code;

/// Whether an overloaded node may refuse a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Class {
    /// Brings new load: refused first when the node is overloaded or its disk is full.
    Normal,
    /// Ends or renews something that exists; has its own queue and reserve, so that overload never lets leases expire.
    Reserved,
    /// Reads; not in the log.
    Query,
}

/// The role that a credential needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Right {
    /// Any role.
    Read,
    /// Agent or admin.
    Write,
    /// Admin.
    Admin,
    /// The node itself; no credential has this right.
    Node,
}

/// The spec of one command or query.
#[derive(Clone, Copy, Debug)]
pub struct Spec {
    /// The machine's name.
    pub machine: &'static str,
    /// The machine's tag in bytes.
    pub machine_tag: u8,
    /// The verb.
    pub verb: &'static str,
    /// The verb's tag in bytes.
    pub tag: u8,
    /// Normal, reserved or query.
    pub class: Class,
    /// The role that a credential needs.
    pub right: Right,
    /// What a command does; its guards follow from this. Empty for a query.
    pub does: &'static [Impact],
    /// The verb of the same machine whose effect it can have, and whose protection therefore includes it.
    pub like: Option<&'static str>,
    /// What the node has to do for it outside of the fold.
    pub needs: &'static [Need],
    /// Whether it is about a name, to which a prefix can apply.
    pub is_named: bool,
    /// One line for people: what it does.
    pub about: &'static str,
    /// One line for a model: when to use it and what to do next.
    pub model: &'static str,
    /// Fields that are positional arguments on the command line: at most three.
    pub positional: &'static [&'static str],
    /// The fields it takes.
    pub fields: &'static [Field],
    /// The fields of its reply.
    pub reply: &'static [Field],
    /// Codes it can be refused with, besides those for rights and limits that apply to every command.
    pub refusals: &'static [Code],
    /// A valid JSON body.
    pub example: &'static str,
}

impl Spec {
    /// `machine.verb`.
    pub fn name(&self) -> String {
        format!("{}.{}", self.machine, self.verb)
    }

    /// Whether it has this need.
    pub fn has(&self, need: Need) -> bool {
        self.needs.contains(&need)
    }

    /// Whether a caller can ask it to wait.
    pub fn waits(&self) -> bool {
        self.fields.iter().any(|field| field.name == "wait_ms")
    }

    /// Whether every API has it. Others are sent only by the node itself, or by its Redis port.
    pub fn is_public(&self) -> bool {
        self.right != Right::Node && self.machine_tag != REDIS
    }

    /// Whether it is a query.
    pub fn is_query(&self) -> bool {
        self.class == Class::Query
    }
}

/// The spec of one event.
#[derive(Clone, Copy, Debug)]
pub struct EventSpec {
    /// The machine's name.
    pub machine: &'static str,
    /// The machine's tag in bytes.
    pub machine_tag: u8,
    /// The event's tag in bytes.
    pub tag: u8,
    /// Its name, a past participle.
    pub name: &'static str,
    /// When it is emitted.
    pub about: &'static str,
    /// The fields it carries.
    pub fields: &'static [Field],
}

/// Declares the commands or the queries of a machine: for each its tag, verb, variant, [`record!`](crate::record!), reply, and the rest of its spec. A record without fields here is declared elsewhere.
///
/// A command declares what it `does`, as a list of [`Impact`]s, and may be `like` another verb; any verb may declare what it `needs` of the node: see [`Spec`].
///
/// Two clauses connect it to the machine:
/// - `on` gives the name that rights are checked against: `[queue]` is that field of the record, or every name where it is left out; `[queue_of(task)]` calls the machine's method, `[queue_of(each tasks)]` and `[queue_of(task of leases)]` call it for every item of a list; `[own prefix]` is that field of a list that leaves out what the caller may not read; `[*]` is every name, `[]` none; `[|queues, it| …]` is computed.
/// - `by` names the machine's method that carries out the verb, where it differs from the verb. A command's method takes context, record and [`Out`](crate::machine::Out); a query's takes [`View`](crate::machine::View) and record, and returns the reply.
///
/// Verbs that the fold itself carries out have neither clause.
#[macro_export]
macro_rules! verbs {
    ($(#[doc = $doc:literal])* pub enum $name:ident<$lt:lifetime> of $machine:tt = $mtag:tt {
        $($(#[doc = $about:literal])* $tag:literal $verb:tt $variant:ident($ty:ty) -> $reply:ty: $class:ident $right:ident
            $(does [$($impact:ident),+])? $(like $like:ident)? $(needs [$($need:ident),+])? $(named $named:expr;)? args $args:tt refuses [$($code:ident),*] model $model:literal example $example:literal),* $(,)?
    }) => {
        $(#[doc = $doc])*
        #[derive(Clone, Debug)]
        #[allow(clippy::large_enum_variant)] // It lives on the stack for one request.
        pub enum $name<$lt> { $($(#[doc = $about])* $variant($ty),)* }

        impl<$lt> $name<$lt> {
            /// Appends machine tag, verb tag and record.
            #[inline]
            pub fn put(&self, out: &mut Vec<u8>) {
                match self { $($name::$variant(record) => {
                    out.extend_from_slice(&[$mtag, $tag]);
                    $crate::codec::Wire::put(record, out);
                })* }
            }

            /// The role that a credential needs.
            pub fn right(&self) -> $crate::spec::Right {
                match self { $($name::$variant(_) => $crate::spec::Right::$right,)* }
            }

            /// Machine tag and verb tag.
            pub fn tags(&self) -> [u8; 2] {
                match self { $($name::$variant(_) => [$mtag, $tag],)* }
            }
        }

        impl<$lt> $crate::machine::Verbs<$lt> for $name<$lt> {
            const SPECS: &'static [$crate::spec::Spec] = &[$($crate::spec::Spec {
                machine: $machine,
                machine_tag: $mtag,
                verb: $verb,
                tag: $tag,
                class: $crate::spec::Class::$class,
                right: $crate::spec::Right::$right,
                does: $crate::spec::declared(
                    $crate::spec::Class::$class,
                    &[$($($crate::spec::Impact::$impact),+)?],
                ),
                like: $crate::verbs!(@maybe $(stringify!($like))?),
                needs: &[$($($crate::need::Need::$need),+)?],
                is_named: false $(|| $named)?,
                about: concat!($($about),*),
                model: $model,
                positional: &$args,
                fields: <$ty as $crate::record::Record>::FIELDS,
                reply: <$reply as $crate::record::Record>::FIELDS,
                refusals: &[$($crate::refusal::Code::$code),*],
                example: $example,
            }),*];

            fn get(tag: u8, from: &mut $crate::codec::Reader<$lt>) -> Result<Self, $crate::codec::Malformed> {
                Ok(match tag {
                    $($tag => $name::$variant($crate::codec::Wire::get(from)?),)*
                    _ => return Err($crate::codec::Malformed("verb")),
                })
            }

            fn spec(&self) -> &'static $crate::spec::Spec {
                let tag: u8 = match self { $($name::$variant(_) => $tag,)* };
                Self::SPECS.iter().find(|spec| spec.tag == tag).expect("every variant has a spec")
            }
        }
    };
    ($(#[doc = $doc:literal])* pub enum $name:ident<$lt:lifetime> of $machine:ty {
        $($(#[doc = $about:literal])* $tag:literal $verb:ident $variant:ident($record:ident $(<$life:lifetime>)?) $({ $($fields:tt)* })?
            -> $reply:ty: $class:ident $right:ident $(does $does:tt)? $(like $like:ident)? $(needs $needs:tt)? on $on:tt $(by $method:ident)?
            args $args:tt refuses $codes:tt
            model $model:literal example $example:literal),* $(,)?
    }) => {
        $($crate::verbs!(@record [$(#[doc = $about])*] $record $(<$life>)? $({ $($fields)* })?);)*
        $crate::verbs! {
            $(#[doc = $doc])*
            pub enum $name<$lt> of (<$machine as $crate::machine::Machine>::NAME) = (<$machine as $crate::machine::Machine>::TAG) {
                $($(#[doc = $about])* $tag (stringify!($verb)) $variant($record $(<$life>)?) -> $reply: $class $right
                    $(does $does)? $(like $like)? $(needs $needs)? named $crate::verbs!(@is_named $on);
                    args $args refuses $codes model $model example $example),*
            }
        }

        impl $name<'_> {
            /// The name that rights are checked against, such as a queue or a key; `*` for every name, empty for none.
            #[allow(unused_variables)]
            pub(crate) fn name<'s>(&'s self, machine: &'s $machine) -> &'s str {
                match self { $($name::$variant(it) => $crate::verbs!(@name machine it $on),)* }
            }
        }

        $crate::verbs!(@reach $name $machine { $($variant $reply, $verb $($method)?;)* });
    };
    (@maybe) => { None };
    (@maybe $value:expr) => { Some($value) };
    (@is_named []) => { false };
    (@is_named $on:tt) => { true };
    (@record [$($about:tt)*] $record:ident $(<$life:lifetime>)?) => {};
    (@record [$($about:tt)*] $record:ident $(<$life:lifetime>)? { $($fields:tt)* }) => {
        // `Debug` is for the check whether a refusal may repeat a name.
        $crate::record!(@struct [$($about)*] [Clone, Debug] pub $record $(<$life>)? { $($fields)* });
    };
    (@reach Command $machine:ty { $($variant:ident $reply:ty, $($method:ident)+;)* }) => {
        impl Command<'_> {
            /// Carries out the command: validate, then mutate, then emit.
            pub(crate) fn apply(
                &self,
                machine: &mut $machine,
                cx: &$crate::machine::Context<'_>,
                out: &mut $crate::machine::Out,
            ) -> $crate::machine::Verdict {
                match self { $(Command::$variant(it) => {
                    $crate::verbs!(@method $machine, $($method)+)(machine, cx, it, out)
                })* }
            }
        }
    };
    (@reach Query $machine:ty { $($variant:ident $reply:ty, $($method:ident)+;)* }) => {
        impl Query<'_> {
            /// Answers the query into `answer`, as the reply record of its spec.
            pub(crate) fn ask(
                &self,
                machine: &$machine,
                view: &$crate::machine::View<'_>,
                answer: &mut Vec<u8>,
            ) -> Result<(), $crate::refusal::Refusal> {
                match self { $(Query::$variant(it) => {
                    let reply: $reply = $crate::verbs!(@method $machine, $($method)+)(machine, view, it)?;
                    $crate::codec::Wire::put(&reply, answer);
                })* }
                Ok(())
            }
        }
    };
    (@method $machine:ty, $verb:ident) => { <$machine>::$verb };
    (@method $machine:ty, $verb:ident $method:ident) => { $crate::verbs!(@method $machine, $method) };
    (@name $machine:ident $it:ident []) => { "" };
    (@name $machine:ident $it:ident [*]) => { $crate::machines::EVERY };
    (@name $machine:ident $it:ident [own $field:ident]) => { $it.$field.unwrap_or_default() };
    (@name $machine:ident $it:ident [$field:ident]) => { $crate::machines::Named::name($it.$field) };
    (@name $machine:ident $it:ident [$of:ident($field:ident)]) => { $machine.$of($it.$field) };
    (@name $machine:ident $it:ident [$of:ident(each $list:ident)]) => {
        $crate::machines::same($it.$list.iter().map(|one| $machine.$of(*one)))
    };
    (@name $machine:ident $it:ident [$of:ident($field:ident of $list:ident)]) => {
        $crate::machines::same($it.$list.iter().map(|one| $machine.$of(one.$field)))
    };
    (@name $machine:ident $it:ident [|$own:tt, $input:tt| $name:expr]) => {{
        let ($own, $input) = ($machine, $it);
        $name
    }};
}

/// Declares the events of a machine, each with its own record.
#[macro_export]
macro_rules! events {
    (of $machine:literal = $mtag:literal {
        $($(#[doc = $about:literal])* $tag:literal $word:literal $name:ident $(<$lt:lifetime>)? { $($body:tt)* }),* $(,)?
    }) => {
        // Without derives: events are only written and read.
        $($crate::record!(@struct [$(#[doc = $about])*] [] pub $name $(<$lt>)? { $($body)* });
        impl $(<$lt>)? $crate::machine::Event for $name $(<$lt>)? {
            const MACHINE: u8 = $mtag;
            const TAG: u8 = $tag;
        })*

        /// The specs of the events.
        #[allow(elided_lifetimes_in_paths)]
        pub const EVENTS: &[$crate::spec::EventSpec] = &[$($crate::spec::EventSpec {
            machine: $machine,
            machine_tag: $mtag,
            tag: $tag,
            name: $word,
            about: concat!($($about),*),
            fields: <$name as $crate::record::Record>::FIELDS,
        }),*];
    };
}

/// The tag of the machine `redis`, whose verbs only the Redis port sends.
pub(crate) const REDIS: u8 = 17;

/// The impacts of a spec. A command without any does not compile:
///
/// ```compile_fail
/// use synod_core::{impact::Impact, spec::{Class, declared}};
/// const DOES: &[Impact] = declared(Class::Normal, &[]);
/// ```
pub const fn declared(class: Class, does: &'static [Impact]) -> &'static [Impact] {
    assert!(
        matches!(class, Class::Query) == does.is_empty(),
        "every command, and no query, declares its impact after its right, such as `does [Writes]`"
    );
    does
}

/// One thing that a command does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Impact {
    /// Adds or changes data or work.
    Writes,
    /// Deletes, cancels or takes away something.
    Destroys,
    /// Gives the caller work, or applies for it.
    HandsOut,
    /// Ends, renews or reports on what the caller holds.
    EndsWork,
    /// Can make stored commands run.
    Runs,
    /// Sends mail. A paused agent can still say why it stops.
    Sends,
    /// Shows that the caller is present, or receives its mail.
    Talks,
    /// Changes nothing.
    Reads,
    /// Changes rights, settings or limits, or answers a question; it has its own rule for who may send it.
    Governs,
    /// Consists of other commands, each of which is guarded.
    Contains,
}
