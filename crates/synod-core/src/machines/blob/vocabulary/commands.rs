//! Commands of blobs and their replies.

use crate::content::Piece;
use crate::ids::{Millis, Serial};
use crate::{record, verbs};

record! {
    /// State of the upload.
    pub struct Begun {
        /// Number of the upload; left out if the blob is already stored.
        upload: Option<Serial>,
        /// Number of bytes received: continue from there.
        offset: u64,
        /// Length of every part except the last.
        part_bytes: u64,
        /// Whether the blob is already stored, so that nothing has to be sent.
        stored: bool,
        /// When the upload times out unless another part arrives; for a stored blob, when it is deleted unless something refers to it.
        until: Option<Millis>,
    }
    /// The part was received.
    pub struct Taken {
        /// Number of bytes received: the next part starts there.
        offset: u64,
        /// When the upload times out unless another part arrives.
        until: Millis,
    }
    /// The blob is stored.
    pub struct Stored {
        /// Name of the blob, `blake3:HEX`. A task, message or value refers to it as `blob:blake3:HEX`.
        blob: Box<str>,
        /// Length in bytes.
        size: u64,
        /// Whether the blob is new.
        fresh: bool,
        /// When it is deleted unless something refers to it; left out if something does, or if it is pinned.
        until: Option<Millis>,
    }
    /// The upload no longer exists.
    pub struct Aborted {
        /// Whether it existed.
        aborted: bool,
    }
    /// The blob no longer exists.
    pub struct Deleted {
        /// Whether it existed.
        deleted: bool,
    }
    /// How long the blob is kept.
    pub struct Kept {
        /// Number of bodies (tasks, messages, values) that refer to it.
        mentions: u64,
        /// Whether it is pinned.
        pinned: bool,
        /// When it is deleted unless something refers to it; left out if something does, or if it is pinned.
        until: Option<Millis>,
    }
}

verbs! {
    /// Commands of blobs.
    pub enum Command<'a> of crate::machines::blob::Blobs {
        /// Start an upload, or resume an interrupted one.
        1 begin Begin(Begin<'a>) {
            /// Hash of the whole content, as `blake3:HEX`, if known. Other content is then refused, an unfinished upload of the same content is resumed, and content that is already stored need not be sent.
            blob: Option<&'a str> [64..=76],
            /// Length of the whole content in bytes, if known.
            size: Option<u64> [0..=68_719_476_736],
            /// Media type, such as `text/plain`.
            media_type: Option<&'a str> [3..=200],
            /// A name for people, such as the file name.
            name: Option<&'a str> [1..=200],
            /// How long the blob is kept if nothing refers to it. Default: the setting `blob_keep_ms`.
            keep_ms: Option<u64> [1_000..=315_360_000_000],
            /// Length of every part except the last: a power of two. Default: chosen by the node and returned in the reply.
            part_bytes: Option<u64> [1_024..=8_388_608],
        } -> Begun: Normal Write does [Writes] on [] args [] refuses [Invalid, Exhausted]
            model "Start an upload of more than one part: send `blob` if you know the hash, then send the parts with blob.part from `offset` on."
            example r#"{"name":"report.pdf","media_type":"application/pdf","size":300000}"#,
        /// Send the next part of an upload.
        2 part Part(Part<'a>) {
            upload: Serial,
            /// Number of bytes before this part.
            offset: u64,
            /// The content: text, or any bytes as base64 in `content_base64`.
            content: Piece<'a>,
        } -> Taken: Normal Write does [Writes] needs [Parts] on [] args ["upload", "offset"] refuses [Invalid, NotFound, Conflict, Exhausted]
            model "Send the parts of an upload in order; after a conflict, continue from the returned `current`."
            example r#"{"upload":12,"offset":0,"content":"some text"}"#,
        /// Finish an upload and store its parts as a blob.
        // Its name is the hash of the whole content.
        3 seal Seal(Seal<'a>) {
            upload: Serial,
            /// Expected hash, as `blake3:HEX`.
            blob: Option<&'a str> [64..=76],
        } -> Stored: Normal Write does [Writes] on [] args ["upload"] refuses [Invalid, NotFound, Conflict, Exhausted]
            model "Finish an upload. To publish the blob together with the task or message that refers to it, use one transaction with queue.push or mail.send."
            example r#"{"upload":12}"#,
        /// Store a blob that fits into one part.
        4 put Put(Put<'a>) {
            /// The content: text, or any bytes as base64 in `content_base64`.
            content: Piece<'a>,
            /// Expected hash, as `blake3:HEX`.
            blob: Option<&'a str> [64..=76],
            /// Media type, such as `text/plain`.
            media_type: Option<&'a str> [3..=200],
            /// A name for people, such as the file name.
            name: Option<&'a str> [1..=200],
            /// How long the blob is kept if nothing refers to it. Default: the setting `blob_keep_ms`.
            keep_ms: Option<u64> [1_000..=315_360_000_000],
        } -> Stored: Normal Write does [Writes] needs [Parts] on [] args [] refuses [Invalid, Conflict, Exhausted]
            model "Store a short file or text; then refer to it in any task, message or value as `blob:` and its name."
            example r#"{"content":"some text","media_type":"text/plain"}"#,
        /// Abort an upload.
        5 abort Abort(Abort) {
            upload: Serial,
        } -> Aborted: Reserved Write does [EndsWork] on [] args ["upload"] refuses []
            model "Abort an upload that you will not finish; repeating this is harmless." example r#"{"upload":12}"#,
        /// Delete a blob that nothing refers to.
        6 delete Delete(Delete<'a>) {
            /// Name of the blob, `blake3:HEX`.
            blob: &'a str [64..=76],
        } -> Deleted: Reserved Write does [Destroys] on [stored_by(blob)] args ["blob"] refuses [Invalid, Held]
            model "Delete a blob that is no longer needed; refused while a task, message or value refers to it."
            example r#"{"blob":"blake3:af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262"}"#,
        /// Keep a blob even if nothing refers to it.
        7 pin Pin(Pin<'a>) {
            /// Name of the blob, `blake3:HEX`.
            blob: &'a str [64..=76],
        } -> Kept: Reserved Write does [Writes] on [] args ["blob"] refuses [Invalid, NotFound]
            model "Pin a blob that is needed later but that nothing refers to yet."
            example r#"{"blob":"blake3:af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262"}"#,
        /// Stop keeping a blob that nothing refers to.
        8 unpin Unpin(Unpin<'a>) {
            /// Name of the blob, `blake3:HEX`.
            blob: &'a str [64..=76],
        } -> Kept: Reserved Write does [Destroys] on [stored_by(blob)] args ["blob"] refuses [Invalid, NotFound]
            model "Undo blob.pin: the blob is deleted after its retention time, unless something refers to it."
            example r#"{"blob":"blake3:af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262"}"#,
    }
}
