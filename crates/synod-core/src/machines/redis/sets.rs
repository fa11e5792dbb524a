//! Sets and sorted sets. A set is a sorted set whose scores are all 0.
//!
//! Members are values, which the fold cannot read: it tells them apart by their fingerprints.
//! So members with equal scores are in the order in which they were added.

use super::args::{Args, Outcome, SYNTAX, fail, integer};
use super::decimals::Score;
use super::*;

/// A member: 0 and a whole number, or 1 and a fingerprint.
pub(super) type Identity = (u8, u64);

/// Its place in the order: the score, and a number that it got when it was added.
pub(super) type Place = (Score, Serial);

/// The lowest and the highest score of a range.
type Scores = (Score, Score);

fn identity(args: &Args<'_>, at: usize) -> Identity {
    args.word(at).print.map_or_else(|| (0, integer(args.text(at)).unwrap_or(0) as u64), |print| (1, print))
}

fn identity_of(item: &Item) -> Identity {
    if let Stored::Number(number) = item.held { (0, number as u64) } else { (1, item.print) }
}

/// The type that a command is for.
fn kind(args: &Args<'_>) -> Type {
    if args.text(0).starts_with('z') { Type::SortedSet } else { Type::Set }
}

/// The position of the first score of `ZADD`.
pub(super) fn scores_at<'w>(words: impl Iterator<Item = &'w [u8]>) -> usize {
    let is_option = |word: &&[u8]| {
        ["nx", "xx", "gt", "lt", "ch"].iter().any(|it| word.eq_ignore_ascii_case(it.as_bytes()))
    };
    2 + words.skip(2).take_while(is_option).count()
}

/// The scores between the limits at two positions, each of which a `(` excludes.
fn scores(args: &Args<'_>, min: usize, max: usize) -> Outcome<Scores> {
    let limit = |at: usize, inwards: i128| {
        let (text, step) = args.text(at).strip_prefix('(').map_or((args.text(at), 0), |text| (text, inwards));
        Score::parse(text).map(|score| Score(score.0 + step)).ok_or("ERR min or max is not a float")
    };
    Ok((limit(min, 1)?, limit(max, -1)?))
}

/// The options of a command that reads a range.
struct Ranging {
    is_by_score: bool,
    is_reversed: bool,
    with_scores: bool,
    /// Offset and count.
    limit: (i64, i64),
}

impl Ranging {
    fn of(args: &Args<'_>) -> Outcome<Ranging> {
        let (name, is_open) = (args.text(0), args.is(0, "zrange"));
        let (is_by_score, is_reversed) = (name.ends_with("byscore"), name.starts_with("zrev"));
        let (mut own, mut at) = (Ranging { is_by_score, is_reversed, with_scores: false, limit: (0, -1) }, 4);
        while at < args.len() {
            match args.text(at).to_ascii_lowercase().as_str() {
                "withscores" => own.with_scores = true,
                "limit" if at + 2 < args.len() => {
                    (own.limit, at) = ((args.integer(at + 1)?, args.integer(at + 2)?), at + 2)
                }
                "rev" if is_open && !own.is_reversed => own.is_reversed = true,
                "byscore" if is_open && !own.is_by_score => own.is_by_score = true,
                _ => return Err(SYNTAX),
            }
            at += 1;
        }
        if own.limit.1 != -1 && !own.is_by_score {
            return fail("syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
        }
        Ok(own)
    }
}

impl Keyspace {
    /// The members of a key with these scores, in order.
    pub(super) fn members(
        &self,
        key: Serial,
        (min, max): Scores,
    ) -> impl DoubleEndedIterator<Item = (Place, Item)> {
        let range = (min <= max).then_some((key, (min, Serial(0)))..=(key, (max, Serial(u64::MAX))));
        let rows = range.into_iter().flat_map(|range| self.tables.ranked.range(range));
        rows.map(|((_, place), item)| (*place, *item))
    }

    fn place(&self, args: &Args<'_>, key: Option<Serial>, at: usize) -> Option<Place> {
        self.tables.places.get(&(key?, identity(args, at))).copied()
    }

    /// Adds the member at a position, or moves it to this score.
    fn put_member(&mut self, args: &Args<'_>, key: Serial, at: usize, score: Score, out: &mut Out) {
        let old =
            self.place(args, Some(key), at).and_then(|place| Some((place.1, self.take_member(key, place)?)));
        let (order, item) = old.unwrap_or_else(|| (out.serial(), self.store(args, at, out)));
        self.tables.places.put((key, identity_of(&item)), (score, order));
        self.tables.ranked.put((key, (score, order)), item);
    }

    /// Removes a member. Its value is not spent yet.
    pub(super) fn take_member(&mut self, key: Serial, place: Place) -> Option<Item> {
        let item = *self.tables.ranked.get(&(key, place))?;
        self.tables.ranked.del(&(key, place));
        self.tables.places.del(&(key, identity_of(&item)));
        Some(item)
    }

    /// Removes members from the key of a command, and returns them.
    fn remove(&mut self, args: &Args<'_>, key: Serial, places: Vec<Place>, out: &mut Out) -> Vec<Item> {
        let items: Vec<Item> = places.into_iter().filter_map(|place| self.take_member(key, place)).collect();
        items.iter().for_each(|item| self.spend(item.held, args.now()));
        if !items.is_empty() {
            self.changed(args, 1, key, -(items.len() as i64), out);
        }
        items
    }

    pub(super) fn sadd(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let (key, mut added) = (self.find_or_create(args, 1, Type::Set, out)?, 0);
        for at in 2..args.len() {
            if self.place(args, Some(key), at).is_none() {
                self.put_member(args, key, at, Score(0), out);
                added += 1;
            }
        }
        if added > 0 {
            self.changed(args, 1, key, added, out);
        }
        reply.integer(added);
        Ok(())
    }

    pub(super) fn zadd(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let first = scores_at(args.texts(0).map(str::as_bytes));
        let [nx, xx, gt, lt, ch] =
            ["nx", "xx", "gt", "lt", "ch"].map(|it| (2..first).any(|at| args.is(at, it)));
        if first == args.len() || !(args.len() - first).is_multiple_of(2) {
            return Err(SYNTAX);
        } else if nx && xx {
            return fail("XX and NX options at the same time are not compatible");
        } else if u8::from(nx) + u8::from(gt) + u8::from(lt) > 1 {
            return fail("GT, LT, and/or NX options at the same time are not compatible");
        }
        let pairs = (first..args.len()).step_by(2).map(|at| Some((Score::parse(args.text(at))?, at + 1)));
        let pairs: Vec<_> = pairs.collect::<Option<_>>().ok_or("ERR value is not a valid float")?;
        let (mut added, mut moved) = (0, 0);
        if !xx || self.find(args, 1, Type::SortedSet)?.is_some() {
            let key = self.find_or_create(args, 1, Type::SortedSet, out)?;
            for (score, at) in pairs {
                match self.place(args, Some(key), at) {
                    None if !xx => added += 1,
                    Some((old, _)) if !nx && (score > old && !lt || score < old && !gt) => moved += 1,
                    _ => continue,
                }
                self.put_member(args, key, at, score, out);
            }
            if added + moved > 0 {
                self.changed(args, 1, key, added, out);
            }
        }
        reply.integer(if ch { added + moved } else { added });
        Ok(())
    }

    /// `SREM` and `ZREM`.
    pub(super) fn srem(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let key = self.find(args, 1, kind(args))?;
        let places = (2..args.len()).filter_map(|at| self.place(args, key, at)).collect();
        reply.count(self.remove(args, key.unwrap_or_default(), places, out).len() as u64);
        Ok(())
    }

    /// `ZREMRANGEBYSCORE`, and the script that also replies with the members.
    pub(super) fn zremrange(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let (scores, key) = (scores(args, 2, 3)?, self.find(args, 1, Type::SortedSet)?.unwrap_or_default());
        let places = self.members(key, scores).map(|(place, _)| place).collect();
        let items = self.remove(args, key, places, out);
        match args.is(0, "script.take") {
            true => items.iter().fold(reply.array(items.len()), |reply, item| reply.taken(*item)),
            false => reply.count(items.len() as u64),
        };
        Ok(())
    }

    /// `SCARD` and `ZCARD`.
    pub(super) fn scard(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        reply.count(self.find(args, 1, kind(args))?.map_or(0, |key| self.len(key)));
        Ok(())
    }

    pub(super) fn sismember(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        reply.count(self.place(args, self.find(args, 1, Type::Set)?, 2).is_some().into());
        Ok(())
    }

    pub(super) fn smembers(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        let key = self.find(args, 1, Type::Set)?.unwrap_or_default();
        reply.set(self.len(key) as usize);
        self.members(key, Score::ALL).for_each(|(_, item)| _ = reply.value(Some(item)));
        Ok(())
    }

    pub(super) fn zscore(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        match self.place(args, self.find(args, 1, Type::SortedSet)?, 2) {
            Some((score, _)) => reply.double(&score.text()),
            None => reply.null(),
        };
        Ok(())
    }

    pub(super) fn zcount(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        let (scores, key) = (scores(args, 2, 3)?, self.find(args, 1, Type::SortedSet)?.unwrap_or_default());
        reply.count(self.members(key, scores).count() as u64);
        Ok(())
    }

    /// `ZRANGE`, `ZREVRANGE`, `ZRANGEBYSCORE` and `ZREVRANGEBYSCORE`.
    pub(super) fn zrange(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        let Ranging { is_by_score, is_reversed, with_scores, limit } = Ranging::of(args)?;
        let (scores, ranks) = match (is_by_score, is_reversed) {
            (true, false) => (scores(args, 2, 3)?, None),
            (true, true) => (scores(args, 3, 2)?, None),
            (false, _) => (Score::ALL, Some([args.integer(2)?, args.integer(3)?])),
        };
        let key = self.find(args, 1, Type::SortedSet)?.unwrap_or_default();
        let from_start = |rank: i64| if rank < 0 { rank + self.len(key) as i64 } else { rank };
        let (skipped, count) = ranks.map_or(limit, |ranks| {
            let [first, last] = ranks.map(from_start);
            (first.max(0), last.saturating_sub(first.max(0)).saturating_add(1).max(0))
        });
        let [skipped, count] = [skipped, count].map(|it| usize::try_from(it).unwrap_or(usize::MAX));
        let members = self.members(key, scores);
        let found: Vec<_> = match is_reversed {
            true => members.rev().skip(skipped).take(count).collect(),
            false => members.skip(skipped).take(count).collect(),
        };
        let is_paired = with_scores && reply.resp3;
        reply.array(if with_scores && !is_paired { 2 * found.len() } else { found.len() });
        for ((score, _), item) in found {
            if is_paired {
                reply.array(2);
            }
            reply.value(Some(item));
            if with_scores {
                reply.double(&score.text());
            }
        }
        Ok(())
    }
}
