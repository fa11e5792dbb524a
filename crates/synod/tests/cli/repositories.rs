//! `synod land`, `keep` and `setup` in repositories as people have them.

use crate::common::child::Running;
use crate::common::child::Tested;
use crate::house::until;
use crate::land::Shop;

const LANDED: &str = "`wren` has landed on `main`";

impl Shop {
    /// Runs one turn of `wren` in this folder, and returns what it has printed.
    fn turn(&self, folder: &str, script: &str) -> String {
        self.sh("rm -f ~/turn");
        let turn = format!("({script}) > ~/said 2>&1; echo $(cat ~/said) . > ~/turn; exec sleep 100");
        let keep = format!("cd {folder}; exec synod keep wren --worktree --restart -- sh -c '{turn}'");
        let keeper = Running(self.command(&keep).spawn().unwrap());
        until("a turn runs", || !self.0.lines("turn").is_empty());
        keeper.stop();
        self.0.lines("turn").concat()
    }

    fn fails(&self, script: &str, words: &[&str]) {
        let said = self.run(script);
        assert!(said.exit != 0 && words.iter().all(|word| said.err.contains(word)), "{script}: {said:?}");
    }
}

#[test]
fn an_editable_install_does_not_hide_the_code_of_the_branch() {
    let shop = Shop::new();
    shop.sh(r#"mkdir -p src/shop; echo 'PRICE = 3' > src/shop/__init__.py; printf '.venv\n__pycache__\n' > .gitignore
        git add .; git commit -qm Package; git config synod.test 'python3 -c "import shop"'
        python3 -m venv --without-pip .venv; echo $PWD/src > $(echo .venv/lib/*/site-packages)/shop.pth"#);
    shop.submit("wren", "echo 'PRICE = (' > src/shop/__init__.py");
    for environment in [". .venv/bin/activate", "export PYTHONPATH=$PWD/src"] {
        let said = shop.run(&format!("{environment}; synod land wren"));
        assert!(said.exit == 5 && said.out.contains("SyntaxError"), "{said:?}");
    }
    shop.submit("wren", "echo 'PRICE = 4' > src/shop/__init__.py");
    assert_eq!(shop.sh(". .venv/bin/activate; synod land wren"), LANDED);
    let imported = shop.turn(".; . .venv/bin/activate", r#"python3 -c "import shop; print(shop)""#);
    assert!(imported.contains("default.worktrees/wren/src"), "{imported}");

    // Nothing says where this project's packages are.
    shop.sh(r#"cd .venv/lib/*/site-packages; rm shop.pth; mkdir shop-1.dist-info; echo 'Name: shop' > shop-1.dist-info/METADATA
        echo "{\"url\":\"file://$HOME/default\",\"dir_info\":{\"editable\":true}}" > shop-1.dist-info/direct_url.json"#);
    shop.submit("wren", "touch b");
    shop.fails(". .venv/bin/activate; synod land wren", &["editable install", "git config synod.prepare"]);
}

#[test]
fn python_does_not_test_its_cache_of_another_commit() {
    let shop = Shop::new();
    shop.sh("echo 'PRICE = 3' > shop.py; echo __pycache__ > .gitignore; git add .; git commit -qm Module
        git config synod.test 'touch -t 202601010000 shop.py; python3 -c \"import shop\"'");
    shop.submit("wren", "touch b");
    assert_eq!(shop.sh("synod land wren"), LANDED);
    shop.submit("wren", "echo 'PRICE = (' > shop.py");
    assert_eq!(shop.run("synod land wren").exit, 5);
}

#[test]
fn a_file_that_always_looks_modified_stops_nothing() {
    let shop = Shop::new();
    shop.sh(r"printf 'a\r\n' > run.bat; git add .; git commit -qm Script; echo '* text' > .gitattributes; git add .gitattributes; git commit -qm Text");
    shop.sh("git worktree add -q ../wren; git commit -qm Later --allow-empty; cd ../wren; touch b run.bat; git add b; git commit -qm B");
    assert_eq!(shop.sh("cd ../wren; git diff --name-only; synod land"), format!("run.bat\n{LANDED}"));
    shop.sh("git worktree remove --force ../wren");
    for _ in 0..2 {
        shop.sh("git commit -qm Later --allow-empty");
        let seen = shop.turn(".", "grep -c unfinished; git rev-list --count HEAD..main; ls run.bat");
        assert_eq!(seen, "0 0 run.bat .");
    }
}

#[test]
fn a_command_provides_the_key_of_a_filter_before_its_files_are_checked_out() {
    let shop = Shop::new();
    shop.sh(r#"mkdir .git/git-crypt; touch .git/git-crypt/key; git config filter.git-crypt.required true
        for way in smudge clean; do git config filter.git-crypt.$way 'test -f "$(git rev-parse --git-dir)/git-crypt/key" && tr a-z n-za-m'; done
        echo 'hidden filter=git-crypt' > .gitattributes; echo secret > hidden; git add .; git commit -qm Hide
        git config synod.test 'grep secret hidden'; git switch -qc wren; touch b; git add b; git commit -qm B"#);
    shop.fails("synod land", &["filter", "synod.land", "git config synod.prepare"]);
    shop.sh(r#"eval "$(synod setup codex 2>&1 | sed -n 's/^for .*`: //p')""#);
    assert_eq!(shop.sh("synod land"), LANDED);
    assert_eq!(shop.turn(".", "cat hidden; git status --short"), "secret .");
}

#[test]
fn missing_ignored_files_are_named_and_a_command_provides_them() {
    let shop = Shop::new();
    shop.sh("echo .env > .gitignore; touch requirements.in; git add .; git commit -qm Ignore; echo PORT=1 > .env; git config synod.test 'cat .env'");
    let (task, _lander) = (shop.submit("wren", "touch b"), shop.serve());
    for words in ["`main` itself fails", "worktrees/synod.land", "synod.prepare", "cat: .env: No such file"] {
        shop.progress(&task, words);
    }
    assert!(
        shop.run("synod setup codex")
            .err
            .contains(r#"git config synod.prepare 'cp "$SYNOD_CHECKOUT/.env" .'"#)
    );
    shop.sh(r#"git config synod.prepare 'cp "$SYNOD_CHECKOUT/.env" . && echo $(ls) >> ~/prepared'"#);
    assert_eq!(shop.outcome(&task), "landed");
    for change in ["touch c", "touch uv.lock"] {
        assert_eq!(shop.outcome(&shop.submit("wren", change)), "landed");
    }
    assert_eq!(shop.0.lines("prepared"), ["a b requirements.in", "a b c requirements.in uv.lock"]);
    assert_eq!(shop.turn(".", "cat .env"), "PORT=1 .");
}

#[test]
fn a_separate_git_directory_works_if_bare_repositories_must_be_explicit() {
    let shop = Shop::new();
    shop.sh("git init -q --separate-git-dir ../store.git; git config --global safe.bareRepository explicit; synod land --no-wait || true");
    shop.submit("wren", "touch b");
    assert_eq!(shop.sh("cd ../wren; synod land; ls ../default/b"), format!("{LANDED}\n../default/b"));
    assert_eq!(shop.turn(".", "ls"), "a b .");
}

#[test]
fn a_moved_repository_keeps_the_work_of_its_agents() {
    let shop = Shop::new();
    shop.turn(".", "echo draft > draft");
    shop.sh("cd; mkdir new; mv default default.worktrees new; mkdir default");
    assert_eq!(shop.turn("../new/default", "git status --short"), "?? draft .");
    // Without its worktrees, and with an index that a crash has emptied.
    shop.sh("mv ../new/default ../new/shop; : > ../new/shop/.git/worktrees/wren/index");
    assert!(shop.turn("../new/shop", "git status --short; pwd").ends_with("new/shop.worktrees/wren ."));
    assert_eq!(shop.sh("cat ../new/shop.worktrees/wren/draft"), "draft");
}

#[test]
fn a_branch_named_agents_is_explained() {
    let shop = Shop::new();
    shop.sh("git branch agents; synod queue push work task");
    shop.sh("synod keep wren --worktree -- true > ../said 2>&1 & n=0; until grep -q 'branch -m' ../said || test $n = 300; do sleep 0.1; n=$((n + 1)); done; kill $! 2>/dev/null; wait");
    let said = shop.sh("cat ../said");
    assert!(said.contains("rename that one: git branch -m agents"), "{said}");
}

#[test]
fn a_setting_chooses_the_folder_of_the_worktrees() {
    let shop = Shop::new();
    shop.submit("wren", "touch b");
    shop.fails(
        "touch ../default.worktrees; synod land wren",
        &["default.worktrees", "git config synod.worktrees"],
    );
    assert_eq!(shop.sh("git config synod.worktrees .trees; synod land wren"), LANDED);
    assert!(shop.turn(".", "pwd").ends_with("default/.trees/wren ."));
    assert_eq!(shop.sh("git status --short"), "");
}

#[test]
fn a_commit_that_was_taken_off_the_target_stays_away() {
    let shop = Shop::new();
    shop.sh("touch password; git add .; git commit -qm Password");
    shop.submit("wren", "touch b");
    let said = shop.sh("git reset -q --hard main~1; synod land wren");
    assert!(said.contains(", without ") && said.contains(" Password, "), "{said}");
    assert_eq!(shop.history(), "Begin wren");
}

#[test]
fn published_commits_are_not_copied() {
    let shop = Shop::new();
    shop.sh("git clone -q . ../origin; git -C ../origin -c user.name=owl -c user.email=owl@localhost commit -qm Theirs --allow-empty
        git remote add origin ../origin; git fetch -q; touch m; git add m; git commit -qm Unpushed; git worktree add -qb wren ../wren origin/main");
    shop.submit("wren", "touch b");
    assert_eq!(shop.sh("synod land wren"), LANDED);
    assert_eq!(shop.history(), "Begin Unpushed wren");
}

#[test]
fn git_waits_neither_for_a_terminal_nor_without_limit() {
    let shop = Shop::new();
    shop.submit("wren", "touch b");
    shop.sh(
        "git commit -qm Later --allow-empty; git config commit.gpgSign true; git config gpg.program ~/sign",
    );
    let sign = |script: &str| shop.sh(&format!("printf '#!/bin/sh\\n{script}' > ~/sign; chmod +x ~/sign"));
    sign("read passphrase < /dev/tty");
    let said = shop.sh(r#"python3 -c 'import pty; pty.spawn(["synod", "land", "wren"])'"#);
    assert!(said.contains("git has no terminal here"), "{said}");
    sign("sleep 100");
    shop.fails(
        "git config synod.gitTimeout 3s; synod land wren",
        &["`git rebase` in ", "did not end within 3 s"],
    );
}

#[test]
fn files_with_windows_line_ends_work_and_keep_them() {
    let shop = Shop::new();
    shop.sh(r#"printf "[agents.wren]\r\nrestart = true\r\ncommand = '''\r\necho one \\\\\r\n two > ~/words\r\n'''\r\n" > fleet.toml"#);
    let _keeper = Running(shop.command("exec synod keep fleet.toml").spawn().unwrap());
    until("the command runs", || shop.0.lines("words") == ["one two"]);
    shop.sh(r#"mkdir .codex; printf 'model = "m"\r\n' > .codex/config.toml; printf '# Rules\r\n' > AGENTS.md; synod setup codex --write"#);
    for file in [".codex/config.toml", "AGENTS.md"] {
        let text = std::fs::read_to_string(shop.0.path().join("default").join(file)).unwrap();
        assert!(text.contains("synod") && !text.replace("\r\n", "").contains('\n'), "{text:?}");
    }
}

#[test]
fn a_branch_with_a_file_that_another_agent_has_locked_is_refused() {
    let shop = Shop::new();
    shop.sh("git switch -qc wren; mkdir src; touch src/b; git add .; git commit -qm B; synod lock acquire 'src/**' --ttl-ms 1h --as heron");
    shop.fails("synod land --as wren", &["changes src/b, which `heron` has locked"]);
    assert_eq!(shop.sh("synod land --as heron"), LANDED);
}

#[test]
fn a_deleted_module_is_not_found_in_an_editable_install() {
    let shop = Shop::new();
    shop.sh(r#"mkdir src; touch src/shop.py src/tax.py; printf '.venv\n__pycache__\n' > .gitignore
        git add .; git commit -qm Modules; git config synod.test 'python3 -c "import shop, tax"'
        python3 -m venv --without-pip .venv; echo $PWD/src > $(echo .venv/lib/*/site-packages)/shop.pth"#);
    shop.submit("wren", "git rm -q src/tax.py");
    let said = shop.run(". .venv/bin/activate; synod land wren");
    assert!(said.exit == 5 && said.out.contains("No module named 'tax'"), "{said:?}");
}

#[test]
fn ignored_files_outlast_a_test_only_if_they_were_prepared_or_are_a_cache() {
    let shop = Shop::new();
    shop.sh(r#"printf '*.o\nbuilt\n' > .gitignore; git add .; git commit -qm Ignore
        git config synod.prepare 'mkdir -p lib; touch "lib/[a] b.o"; echo >> ~/prepared'
        git config synod.test 'set -f; echo $(ls . lib) >> ~/seen; mkdir -p built; touch built/x stale.o lib/stale.o'"#);
    for (change, cache) in [("touch b", "''"), ("touch c", "''"), ("touch d", "built")] {
        shop.submit("wren", change);
        assert_eq!(shop.sh(&format!("git config synod.cache {cache}; synod land wren")), LANDED);
    }
    let seen = ["a b", "a b c", "a b built c d"].map(|files| format!(".: {files} lib lib: [a] b.o"));
    assert_eq!(shop.0.lines("seen"), seen);
    assert_eq!(shop.0.lines("prepared").len(), 1);
}
