//! Composes entries, and decides whether a member may vote for one. Pure: the caller compares the time with its clock.
//!
//! An entry is right if an honest member could have composed it from signed requests.
//! The judge composes it again and compares the bytes, so a proposer chooses only the requests, their order and the time.

use crate::request::{self, Checked, header};
use crate::roll::Roll;
use crate::{Key, Member, SpaceId, quorum};
use std::collections::HashSet;
use synod_core::codec::Late;
use synod_core::council::MEMBERS;
use synod_core::entry::{Digest, Entry, Envelope, Payload, RAW, Request};
use synod_core::fold::{FOLD_VERSION, Fold};
use synod_core::ids::Millis;
use synod_core::machines::space as verbs;
use synod_core::settings;

/// The most requests in an entry.
pub const REQUESTS_MAX: usize = 512;
/// The most bytes of requests in an entry.
pub const BYTES_MAX: usize = 4 << 20;
/// Every so many entries, all members make a checkpoint.
const MARK_EVERY: u64 = 1_024;
/// The longest time until a request expires; the fold remembers it for so long.
pub(crate) const AHEAD_MAX_MS: u64 = 5 * 60_000;
/// The same for a motion, which people pass on.
pub const MOTION_MS: u64 = 14 * 86_400_000;

/// The longest wait. A request that ends one may be valid for as long.
pub(crate) const WAIT_MAX_MS: u64 = 3_600_000;

/// Why a signed request cannot be written now.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unfit {
    /// A request with its number was written.
    Seen,
    /// Its expiry has passed, or is too far ahead.
    Time,
    /// The keys are not those of its principal.
    Keys,
}

/// The ID as `space.show` has it.
pub fn space_name(space: &SpaceId) -> String {
    synod_core::vote::hex(&space[..16])
}

/// The members that decide the next entry.
pub fn members<'a>(roll: &'a Roll, fold: &'a Fold) -> &'a [Member] {
    let successors = roll.succession(fold.seq()).map(|it| &it.members);
    successors.or(fold.council().map(|council| &council.members)).unwrap_or(&roll.founders)
}

/// Their keys.
pub fn keys(roll: &Roll, fold: &Fold) -> Vec<Key> {
    members(roll, fold).iter().map(|member| member.key).collect()
}

/// What members vote on: the hash of the next entry and, through the chain, of all before it.
pub fn entry_id(fold: &Fold, entry: &[u8]) -> Digest {
    synod_core::entry::link(&fold.chain(), entry)
}

/// Whether a request may be in the next entry, if that has this time.
pub fn admit(fold: &Fold, request: &Checked, time: Millis) -> Result<(), Unfit> {
    let Checked { principal, nonce, until, keys, .. } = request;
    let members = fold.council().map_or(&[][..], |council| &council.members);
    let lasts = request.spec.verb == "withdraw" && fold.settings().rules().protects_owners();
    let (is_signed, ahead_ms) = match &**principal {
        MEMBERS => {
            let signers = members.iter().filter(|member| keys.contains(&member.key)).count();
            (signers >= quorum(members.len()), MOTION_MS + AHEAD_MAX_MS)
        }
        _ => (
            keys.iter().all(|key| fold.is_key_of(principal, key, time)),
            AHEAD_MAX_MS + if lasts { WAIT_MAX_MS } else { 0 },
        ),
    };
    match () {
        () if fold.has_seen(principal, *nonce) => Err(Unfit::Seen),
        () if !(time..=time.plus(ahead_ms)).contains(until) => Err(Unfit::Time),
        () if !is_signed => Err(Unfit::Keys),
        () => Ok(()),
    }
}

/// The next entry with these requests.
pub fn compose(roll: &Roll, fold: &Fold, time: Millis, requests: &[&Request]) -> Vec<u8> {
    let Some(council) = fold.council() else { return founding(roll, time) };
    let height = fold.seq() + 1;
    if let Some(it) = roll.succession(fold.seq()) {
        let seat = seat(fold.chosen().0 + 1, &it.members);
        return synod_core::entry::compose(&header(it.fold_version, height, time), [&seat]);
    }
    let pulse = requests.is_empty().then(|| own(&verbs::Command::Pulse(verbs::Pulse {})));
    let mark = height.is_multiple_of(MARK_EVERY).then(|| own(&verbs::Command::Mark(verbs::Mark {})));
    let all = requests.iter().copied().chain(&pulse).chain(&mark);
    synod_core::entry::compose(&header(council.fold_version, height, time), all)
}

/// The time of an entry that may come next, or what is wrong with it. `check` is [`request::check`], or knows its result.
pub fn judge(
    roll: &Roll,
    fold: &Fold,
    bytes: &[u8],
    mut check: impl FnMut(Request) -> Result<Checked, String>,
) -> Result<Millis, String> {
    let entry = Entry::parse(bytes).map_err(|_| "it is not an entry")?;
    let time = entry.header.time;
    if time < fold.time() {
        return Err("its time is before that of the last entry".to_owned());
    }
    if roll.succession(fold.seq()).is_some_and(|it| it.chain != fold.chain()) {
        return Err("the successor was founded on another log".to_owned());
    }
    let is_signed =
        |request: &Request| envelope_of(request).is_none_or(|envelope| !envelope.principal.is_empty());
    let signed: Vec<Request> = request::of_entry(&entry).take(REQUESTS_MAX + 2).filter(is_signed).collect();
    if signed.len() > REQUESTS_MAX || signed.iter().map(Request::size).sum::<usize>() > BYTES_MAX {
        return Err("it is too large".to_owned());
    }
    if compose(roll, fold, time, &signed.iter().collect::<Vec<_>>()) != bytes {
        return Err("its header is wrong, or it has commands that only a node may send".to_owned());
    }
    let mut nonces = HashSet::new();
    for (nth, request) in (1..).zip(signed) {
        let checked = check(request).map_err(|why| format!("request {nth}: {why}"))?;
        let is_new = nonces.insert((checked.principal.clone(), checked.nonce));
        match admit(fold, &checked, time) {
            Ok(()) if is_new => {}
            Ok(()) | Err(Unfit::Seen) => return Err(format!("request {nth} was written before")),
            Err(Unfit::Time) => return Err(format!("request {nth} is not valid at this time")),
            Err(Unfit::Keys) => {
                return Err(format!("request {nth} is not signed by `{}`", checked.principal));
            }
        }
    }
    Ok(time)
}

pub(crate) fn envelope_of(request: &Request) -> Option<Envelope<'_>> {
    synod_core::codec::Wire::get(&mut synod_core::codec::Reader::new(&request.bytes)).ok()
}

/// A request of the node itself.
pub fn own(command: &verbs::Command<'_>) -> Request {
    let mut request = Request::new(&Envelope::default());
    command.put(&mut request.bytes);
    request
}

fn seat(number: u64, members: &[Member]) -> Request {
    own(&verbs::Command::Members(verbs::Members { number, members: members.to_vec(), keep_agents: false }))
}

/// The first entry: the space, its only epoch, and its founders.
fn founding(roll: &Roll, time: Millis) -> Vec<u8> {
    let id = roll.id();
    // No secret: all owners read the log, and clients choose their own salts.
    let mut section = Request::default();
    section.payload(RAW, [0; 16], &[]);
    let hash = blake3::hash(&[0; 16]);
    let secret = Payload {
        ordinal: 0,
        media: RAW,
        len: 0,
        hash: hash.as_bytes(),
        blobs: &[],
        bytes: None,
        origin: None,
    };
    let default = |setting: &settings::Setting| verbs::Setting { name: setting.name, value: setting.default };
    let genesis = own(&verbs::Command::Genesis(verbs::Genesis {
        id: &space_name(&id),
        name: crate::home::SPACE,
        seed: id[16..24].iter().fold(0, |seed, byte| seed << 8 | u64::from(*byte)),
        owner: MEMBERS,
        token: id,
        secret,
        fold_version: FOLD_VERSION,
        settings: settings::ALL.iter().map(default).collect(),
    }));
    let requests = [
        Request { bytes: genesis.bytes, ..section },
        own(&verbs::Command::Epoch(verbs::OpenEpoch { version: "", fitting: Late(None) })),
        seat(1, &roll.founders),
    ];
    synod_core::entry::compose(&header(FOLD_VERSION, 1, time), &requests)
}
