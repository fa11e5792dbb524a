//! Logs that wrap other logs: [`faulty`] fails on request, for tests; [`mirror`] drives two logs and compares them.

pub mod faulty;
pub mod mirror;

#[cfg(test)]
mod tests {
    use crate::{Class, DiskLog, Faulty, Log, Mirror, Options, Script};

    #[test]
    fn share_reaches_the_inner_logs() {
        let dirs = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let small = || Options { segment_min: 8 << 10, reserve: 8 << 10, ..Options::default() };
        let [first, second] = dirs.each_ref().map(|dir| DiskLog::open(dir.path(), small()).unwrap());
        let mut log = Faulty::new(Box::new(Mirror::new(first, second)), Script::new());
        log.append(vec![7; 100], Class::Normal).unwrap();
        log.share().unwrap();
        assert_eq!(log.durable(), log.tail());
        for dir in &dirs {
            let files = std::fs::read_dir(dir).unwrap().map(|file| file.unwrap().path());
            let newest = files.filter(|path| path.extension().is_some_and(|it| it == "segment")).max();
            assert_eq!(std::fs::read(newest.unwrap()).unwrap()[8], 2, "the version of a shared segment");
        }
    }
}
