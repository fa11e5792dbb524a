//! Checks the files for Compose and Kubernetes in `packaging` against their schemas. No container is started.

use crate::run::{self, Outcome, root, target};
use crate::verbs::sdk::Python;

/// It contains the schemas of Kubernetes.
const VALIDATOR: &str = "kubernetes-validate==1.37.0";
/// The last release of Compose on PyPI, with the versions that it needs. Debian's would install Docker itself.
const COMPOSE: [&str; 4] = ["docker-compose==1.29.2", "PyYAML==5.3.1", "docker==6.1.3", "setuptools==80.9.0"];

pub fn check() -> Outcome {
    let folder = root().join("packaging");
    let compose = Python::new(&target().join("compose"), &COMPOSE)?;
    run::run(compose.command("docker-compose").args(["config", "--quiet"]).current_dir(&folder))?;
    let python = Python::new(&target().join("kubernetes"), &[VALIDATOR])?;
    run::run(python.command("kubernetes-validate").args(["--strict", "kubernetes.yaml"]).current_dir(folder))
}
