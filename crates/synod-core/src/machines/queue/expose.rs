//! Cards: a queue takes calls while it has one.

use super::*;
use crate::machine::Machine as _;
use crate::machines::{Pager, named};
use crate::{record, refusal};

/// The longest tag or example, in bytes.
const ITEM_MAX: usize = 1_000;

record! {
    /// The card of a queue.
    pub(crate) struct CardRow {
        name: Box<str>,
        description: Box<str>,
        tags: Vec<Box<str>>,
        examples: Vec<Box<str>>,
        access: Access,
        /// The media types that it reads.
        input_modes: Vec<Box<str>>,
        /// Those that it returns.
        output_modes: Vec<Box<str>>,
    }
}

impl CardRow {
    fn shown(&self, queue: &str) -> Card {
        let CardRow { name, description, tags, examples, access, input_modes, output_modes } = self.clone();
        Card { queue: queue.into(), name, description, tags, examples, access, input_modes, output_modes }
    }

    fn bytes(&self) -> u64 {
        self.tags.iter().chain(&self.examples).chain([&self.description]).map(|text| text.len() as u64).sum()
    }
}

fn is_media_type(mode: &str) -> bool {
    let is_name = |name: &str| {
        (1..=127).contains(&name.len())
            && name.chars().all(|c| c.is_ascii_alphanumeric() || "*+-._".contains(c))
    };
    mode.split_once('/').is_some_and(|(kind, subtype)| is_name(kind) && is_name(subtype))
}

impl Queues {
    pub(super) fn expose(&mut self, cx: &Context<'_>, expose: &Expose<'_>, out: &mut Out) -> Verdict {
        let Expose { queue, description, name, tags, examples, access, input_modes, output_modes } = expose;
        if tags.iter().chain(examples).any(|item| item.len() > ITEM_MAX) {
            return Err(refusal::invalid(format!("a tag or example has over {ITEM_MAX} bytes; shorten it")));
        }
        if let Some(mode) = input_modes.iter().chain(output_modes).find(|mode| !is_media_type(mode)) {
            return Err(refusal::invalid(format!(
                "`{mode:.100}` is no media type; give one such as application/pdf or image/*"
            )));
        }
        self.queue(cx.settings, queue)?;
        let old = self.tables.cards.get(*queue);
        let list = |new: &[Box<str>], old: Option<&Vec<Box<str>>>| match old {
            Some(old) if new.is_empty() => old.clone(),
            _ => new.to_vec(),
        };
        let card = CardRow {
            name: name.or(old.map(|old| &*old.name)).unwrap_or(queue).into(),
            description: (*description).into(),
            tags: list(tags, old.map(|old| &old.tags)),
            examples: list(examples, old.map(|old| &old.examples)),
            access: access.or(old.map(|old| old.access)).unwrap_or(Access::Private),
            input_modes: list(input_modes, old.map(|old| &old.input_modes)),
            output_modes: list(output_modes, old.map(|old| &old.output_modes)),
        };
        let shown = card.shown(queue);
        if old != Some(&card) {
            self.tables.cards.put((*queue).into(), card);
            out.event(&QueueExposed { queue });
        }
        out.reply(&shown)
    }

    pub(super) fn unexpose(
        &mut self,
        _: &Context<'_>,
        &Unexpose { queue }: &Unexpose<'_>,
        out: &mut Out,
    ) -> Verdict {
        let existed = self.tables.cards.del(queue);
        if existed {
            out.event(&QueueUnexposed { queue });
        }
        out.reply(&Unexposed { existed })
    }

    pub(crate) fn is_exposed(&self, queue: &str) -> bool {
        self.tables.cards.get(queue).is_some()
    }

    pub(super) fn cards(&self, view: &View<'_>, list: &ListCards<'_>) -> Result<CardsShown, Refusal> {
        let rows = named(view, Some(Self::NAME), &self.tables.cards, list.queue, list.after);
        let rows = rows.take_while(|(queue, _)| list.queue.is_none_or(|only| *only == ***queue));
        let page =
            Pager::new(list.limit).weigh(rows, |(queue, card)| Some((card.bytes(), card.shown(queue))));
        Ok(CardsShown { next: page.next_name(), cards: page.rows })
    }

    /// Refuses a call of a queue without a card, in the same way as of one that does not exist.
    pub(super) fn check_exposed(&self, queue: &str) -> Result<(), Refusal> {
        self.tables.cards.get(queue).map(drop).ok_or_else(|| {
            refusal::not_found(format!("no agent `{queue}` is exposed; list them with `synod a2a list`"))
        })
    }
}
