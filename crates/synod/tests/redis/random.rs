//! Random commands, right and wrong, on a few keys. Nothing in them depends on the clock within a test.

/// Forms of commands, separated by `;`. `a/b` is one of both, `[…]` is optional, and a capital letter alone is an argument from [`ARGUMENTS`].
///
/// No two members get the same score, because Synod orders those differently.
const FORMS: &str = "
    SET S V [NX/XX] [GET] [KEEPTTL/EX_T/PX_T000/EXAT_4102444800/PXAT_4102444800000/PXAT_1]; SET S N; SET S V [EX/PX] [Z];
    GET S; GETDEL S; GETEX S [PERSIST/EX_T/PX_T000/EXAT_1/PXAT_4102444800000] [EX_Z]; MGET K S [K]; MSET S V [S V] [K]; EXISTS K [K];
    DEL K; INCR S; DECR S; INCRBY S N; DECRBY S N; PERSIST K; TYPE K; TTL K; PTTL K; KEYS G; SCAN 0 COUNT 1000 [MATCH G] [TYPE hash/LIST/set];
    EXPIRE K T [NX/XX/no]; EXPIRE K Z [NX] [XX/GT] [LT]; PEXPIRE K T000 [NX/XX]; EXPIRE K 900 GT; EXPIRE K 9000000000 LT;
    HSET H F V [F N] [F]; HSETNX H F V; HGET H F; HMGET H F [F]; HGETALL H; HDEL H F [F]; HEXISTS H F; HLEN H; HINCRBY H F N;
    RPUSH L V [V] [V]; LPUSH L V [V]; LPOP L [N]; RPOP L [N]; LLEN L; LRANGE L N N; LRANGE L 0 -1; LREM L N V;
    LMOVE L L LEFT/RIGHT/UP left/right; BLPOP L [L] W; BRPOP L [L] W; BLMOVE L L LEFT/RIGHT LEFT/RIGHT W;
    XADD X [NOMKSTREAM] A F V [F N]; XADD X A F V; XADD X A F V; XADD X MAXLEN_6/MAXLEN_=_N/MINID_I/MAXLEN_~_900_LIMIT_5/LIMIT_N A F V; XADD X I F V [F];
    XLEN X; XRANGE X B B [COUNT N]; XRANGE X - +; XREVRANGE X B B [COUNT N]; XDEL X I [I]; XTRIM X MAXLEN_N/MINID_I/MAXLEN_=_5/MAXLEN_~_900 [LIMIT_1/MAXLEN_1/no];
    XREAD [COUNT N] [BLOCK_1/BLOCK_-1/NOACK] STREAMS X_I/X_$/X_0/X_X_I_0/X_>/X_X_0;
    XGROUP CREATE X R 0/$/I [MKSTREAM] [ENTRIESREAD_N]; XGROUP CREATE X R 0 MKSTREAM; XGROUP SETID X R 0/$/I [ENTRIESREAD_N]; XGROUP DESTROY X g2;
    XGROUP CREATECONSUMER X R C; XGROUP DELCONSUMER X R C; XREADGROUP GROUP R C COUNT 2 STREAMS X >; XREADGROUP GROUP R C STREAMS X >;
    XREADGROUP GROUP R C [COUNT N] [NOACK] [BLOCK_1] STREAMS X_>/X_0/X_I/x1_x2_>_>/X_$; XACK X R I [I]; XPENDING X R; XPENDING X R [IDLE 0/9000000] B B N [C];
    XPENDING X R - + 10; XCLAIM X R C 0/9000000/no I [I] [FORCE] [JUSTID] [RETRYCOUNT_N/IDLE_5/IDLE_no/LASTID_I/no];
    XAUTOCLAIM X R C 0/9000000/no B [COUNT N] [JUSTID]; XINFO STREAM X [FULL] [COUNT N]; XINFO GROUPS X; XINFO CONSUMERS X R;
    SETEX S T/T/Z V; PSETEX S T000/Z V; SETNX S V; GETSET S V; UNLINK K; EXPIREAT K 4102444800/Z [NX/XX]; PEXPIREAT K 4102444800000/1; DBSIZE;
    HMSET H F V [F]; HKEYS H; HVALS H; LINDEX L N; LTRIM L N N; RPOPLPUSH L L; BRPOPLPUSH L L W; PUBSUB NUMSUB [news];
    INCRBYFLOAT d/d/e D; HINCRBYFLOAT e/e/d F D; INCR d; HINCRBY e F 1; GET d; HGETALL e;
    SADD M V [V] [V]; SREM M V [V]; SMEMBERS M; SISMEMBER M V; SCARD M; STRLEN S; ZREM O V [V]; ZCARD O; ZSCORE O V;
    ZADD O 1_a/4_a/2_b/-inf_b/2.5_7/-3_7/.25_é/1e2_é/+inf_\u{1} 3_1/-1_1; ZCOUNT O Y Y; ZREMRANGEBYSCORE O Y Y;
    ZADD O [NX/XX] [GT/LT] [CH] 1_a/4_a/2_b/-inf_b/2.5_7/-3_7/no_a [0_007]; ZRANGE O N N [REV] [WITHSCORES] [LIMIT_0_1]; ZREVRANGE O N N [WITHSCORES];
    ZRANGE O Y Y BYSCORE [REV] [LIMIT N N] [WITHSCORES]; ZRANGEBYSCORE O Y Y [WITHSCORES] [LIMIT N N]; ZREVRANGEBYSCORE O Y Y [LIMIT N N] [REV];
    PUBLISH news/n1 V; MULTI; EXEC; EXEC; EXEC; DISCARD; WATCH K [K]; UNWATCH; PING [V]; ECHO V; SELECT 0/1; CLIENT SETNAME C; CLIENT GETNAME;
    EVAL U 1 S V; EVAL E 1 S V T000; EVALSHA 0123456789012345678901234567890123456789 1 S V";

/// The choices for each argument; the first ones come more often.
const ARGUMENTS: [(&str, &str); 20] = [
    ("S", "s1 s2 s1 s2 s1 s2 K"),
    ("H", "h1 h2 h1 h2 h1 h2 h1 K"),
    ("L", "l1 l2 l1 l2 l1 l2 l1 l2 K"),
    ("X", "x1 x1 x1 x1 x1 x1 x2 x2 x2 x2 x1 x1 K"),
    ("M", "m1 m1 m1 m1 K"),
    ("O", "z1 z1 z1 z1 z1 z1 K"),
    ("Y", "-inf +inf -inf inf 0 1 (1 2.5 (2.5 4 (-inf (inf no"),
    ("K", "s1 s2 h1 h2 l1 l2 x1 x2 m1 z1 ü"),
    ("V", "a b a b 1 7 007 -0 +1 9223372036854775807 é \u{0} \u{1}"),
    ("N", "0 1 2 3 -1 -2 5 -7 100 1 2 no 9223372036854775807 -9223372036854775807"),
    ("T", "1000 5000 100000"),
    ("Z", "0 -1 no 1.5 9223372036854775807"),
    ("D", "1 -3 0.5 -.25 1.5e2 +2. 125E-3 no 1.-5"),
    ("F", "f g h"),
    ("G", "* s* ?1 [hl]* [^s]? [a-l]2 *1* \\x1 x[ *ü"),
    ("W", "0.001 1e-3 .001 -1 no"),
    ("A", "1-* 1-* 1-* 1-* 1-* 2-* I"),
    ("I", "1-0 1-1 1-2 1-3 1-4 1-5 1-6 1-8 1 2-0 2-1 0-0 0 1-x -"),
    ("B", "- + - + I I (1-2 (1 (0-0 (-"),
    ("R", "g1 g1 g1 g2"),
];

const UNLOCK: &str =
    "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";
const EXTEND: &str = "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) else return 0 end";

/// A source of commands.
pub struct Random(blake3::OutputReader);

impl Random {
    pub fn new(seed: u64) -> Random {
        Random(blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof())
    }

    pub fn below(&mut self, end: usize) -> usize {
        let mut bytes = [0; 4];
        self.0.fill(&mut bytes);
        u32::from_le_bytes(bytes) as usize % end
    }

    fn one<'t>(&mut self, all: impl Iterator<Item = &'t str>) -> &'t str {
        let all: Vec<&str> = all.collect();
        all[self.below(all.len())]
    }

    fn word(&mut self, form: &str) -> Vec<u8> {
        match (form, ARGUMENTS.iter().find(|(name, _)| *name == form)) {
            (_, Some((_, choices))) => {
                let choice = self.one(choices.split(' '));
                self.word(choice)
            }
            ("T000", _) => [self.word("T"), b"000".into()].concat(),
            ("C", _) => self.one(["ann", "bo"].into_iter()).into(),
            ("U", _) => UNLOCK.into(),
            ("E", _) => EXTEND.into(),
            ("\u{0}", _) => Vec::new(),
            ("\u{1}", _) => b"\xff\xfe\r\n\0".into(),
            _ => form.into(),
        }
    }

    /// The words of a command.
    pub fn command(&mut self) -> Vec<Vec<u8>> {
        let form = self.one(FORMS.split(';')).trim();
        let kept: Vec<&str> = form
            .split(['[', ']'])
            .enumerate()
            .filter(|(nth, _)| nth % 2 == 0 || self.below(2) == 0)
            .map(|(_, part)| part)
            .collect();
        let mut words = Vec::new();
        for choices in kept.iter().flat_map(|part| part.split_whitespace()) {
            let choice = self.one(choices.split('/'));
            words.extend(choice.split('_').map(|form| self.word(form)));
        }
        // Sometimes a word is missing. Without their last word, these would block, or take a value for a number.
        if self.below(40) == 0
            && words.len() > 1
            && !["BL", "BR", "EV", "XREAD", "SCAN", "XADD"].iter().any(|name| form.starts_with(name))
        {
            words.pop();
        }
        words
    }
}
