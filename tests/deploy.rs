//! Checks `deploy/` against the program: a node must start with exactly the environment, arguments and files
//! that each manifest gives it. Only hosts, ports and directories are replaced by local ones.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use serde_json::{Value, json};
use syncline::config::{Settings, StoreKind};
use syncline::telemetry::find_labels;

mod manifest;

use manifest::{Environment, documents, file, image, text, texts};

use crate::support::net::{nowhere, reserve_address};
use crate::support::process::{NodeProcess, Running};
use crate::support::program::{SMALL, syncline};
use crate::support::{SECRET, require_tool, wait_until};

/// Replaces the commands that make secrets by a constant, for tests that start no node and so need no openssl.
fn replace_random_secrets(manifest: &str) -> String {
    manifest
        .replace("openssl rand -hex 32", "printf %064d 0")
        .replace("openssl rand -base64 32", "printf %043d= 0")
}

/// Runs `script` and parses its output as `NAME=VALUE` lines.
fn read_script_environment(script: &str) -> Environment {
    let output = Command::new("sh").args(["-euc", script]).output().unwrap();
    assert!(output.status.success(), "{script}\n{}", String::from_utf8_lossy(&output.stderr));
    let text = String::from_utf8(output.stdout).unwrap();
    text.lines().filter_map(|line| line.split_once('=')).map(|(a, b)| (a.to_owned(), b.to_owned())).collect()
}

/// Returns a Compose service's environment, using the variables that the file's header says to export.
fn compose_environment(compose: &str, service: &Value) -> Environment {
    let exports = compose
        .lines()
        .filter_map(|line| line.strip_prefix("#   ").filter(|line| line.starts_with("export ")));
    let exported = read_script_environment(&format!("{}\nenv", exports.collect::<Vec<_>>().join("\n")));
    let given = |value: &Value| {
        let value = text(value);
        let Some(name) = value.strip_prefix("${").and_then(|rest| rest.split_once(":?")) else {
            return value;
        };
        exported.get(name.0).unwrap_or_else(|| panic!("nobody is told to export {}", name.0)).clone()
    };
    let environment = service["environment"].as_object().unwrap();
    environment.iter().map(|(name, value)| (name.clone(), given(value))).collect()
}

fn stateful_set(kubernetes: &str) -> Value {
    documents(kubernetes).into_iter().find(|document| document["kind"] == "StatefulSet").unwrap()
}

/// Returns the Secret that the manifest's header says to create.
fn secret(kubernetes: &str) -> Environment {
    let head =
        kubernetes.lines().take_while(|line| line.starts_with('#')).map(|line| line.trim_start_matches('#'));
    let head = head
        .skip_while(|line| !line.contains("kubectl create secret"))
        .take_while(|line| line.starts_with("    "));
    let told = head.collect::<Vec<_>>().join("\n");
    read_script_environment(&format!(
        "kubectl() {{ shift 4; for word; do echo \"${{word#--from-literal=}}\"; done; }}\n{told}"
    ))
}

/// The environment of the container in its first pod.
fn pod_environment(container: &Value, secret: &Environment) -> Environment {
    let mut found = Environment::new();
    for variable in container["env"].as_array().unwrap() {
        let from = &variable["valueFrom"];
        let value = if let Some(value) = variable["value"].as_str() {
            value.replace("$(POD_IP)", "10.1.2.3")
        } else if let Some(key) = from["secretKeyRef"]["key"].as_str() {
            secret.get(key).unwrap_or_else(|| panic!("the Secret has no {key}")).clone()
        } else {
            let known = [("metadata.name", "syncline-0"), ("status.podIP", "10.1.2.3")];
            BTreeMap::from(known)[from["fieldRef"]["fieldPath"].as_str().unwrap()].to_owned()
        };
        found.insert(text(&variable["name"]), value);
    }
    found
}

/// Starts Redis at a free port with these arguments.
fn redis(directory: &Path, port_is: &str, arguments: &[String]) -> (Running, u16) {
    let port = reserve_address().port();
    let mut command = Command::new("redis-server");
    command.args(arguments).args([port_is, &port.to_string(), "--dir"]).arg(directory);
    (Running(command.stdout(Stdio::null()).spawn().unwrap()), port)
}

/// Runs the image's command with this environment until the probe `is_ready` succeeds. `here` maps the
/// manifest's directories and hosts to local ones.
fn becomes_ready(environment: Environment, is_ready: &[String], here: &[(&str, String)]) {
    let directory = tempfile::tempdir().unwrap();
    let node = NodeProcess::new();
    let (mut all, arguments) = image();
    all.extend(environment);
    // The user's own part: an integration, and the variables that it names.
    all.extend([("DESK_URL".to_owned(), nowhere()), ("WEBSITE_SECRET".to_owned(), SECRET.to_owned())]);
    let config = format!("{}/{SMALL}", env!("CARGO_MANIFEST_DIR"));
    let own = [
        ("/var/lib/syncline", node.data_dir().display().to_string()),
        ("/etc/syncline/integration", config),
        (":7171", format!(":{}", node.listen.port())),
        ("0.0.0.0:7946", format!("0.0.0.0:{}", reserve_address().port())),
    ];
    for value in all.values_mut() {
        for (there, here) in own.iter().chain(here) {
            *value = value.replace(there, here);
        }
    }
    let build = |words: &[String]| {
        let mut command = syncline(words).command();
        command.env_clear().envs(&all).current_dir(directory.path());
        command
    };
    node.spawn_command(build(&arguments));
    wait_until(|| {
        let asked = build(is_ready).output().unwrap();
        assert!(node.exit_status().is_none(), "it has ended:\n{}", node.log());
        if asked.status.success() {
            Ok(())
        } else {
            Err(format!("it is not ready:\n{}\n{asked:?}", node.log()))
        }
    });
}

/// Makes the certificates and keys of these nodes as `deploy/certificates.sh` does.
fn certificates(directory: &Path, words: &[&str]) {
    let script = format!("{}/deploy/certificates.sh", env!("CARGO_MANIFEST_DIR"));
    let made = Command::new("sh").arg(script).arg(directory).args(words).output().unwrap();
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
}

#[test]
#[ignore = "full: tools"]
fn a_node_starts_as_the_compose_file_says() {
    require_tool("redis-server", "redis-server");
    require_tool("openssl", "openssl");
    let compose = file("compose.yaml");
    let services = &documents(&compose)[0]["services"];
    let (keys, data) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let script = texts(&services["keys"]["entrypoint"])[2].clone();
    let words = script.strip_prefix("sh /certificates.sh /keys ").unwrap().split(" && ").next().unwrap();
    certificates(keys.path(), &words.split(' ').collect::<Vec<_>>());
    let (_redis, port) = redis(data.path(), "--port", &texts(&services["redis"]["command"])[1..]);

    let node = &services["a"];
    assert_eq!(texts(&node["volumes"]), ["keys:/keys:ro", "archive:/archive", "a:/var/lib/syncline"]);
    let healthy = texts(&node["healthcheck"]["test"]);
    assert_eq!(healthy[..2], ["CMD", "syncline"]);
    let archive = tempfile::tempdir().unwrap();
    let here = [
        ("/archive", archive.path().display().to_string()),
        ("/keys/", format!("{}/", keys.path().display())),
        ("redis:6379", format!("127.0.0.1:{port}")),
    ];
    becomes_ready(compose_environment(&compose, node), &healthy[2..], &here);
}

#[test]
#[ignore = "full: tools"]
fn a_node_starts_as_the_kubernetes_manifest_says() {
    require_tool("redis-server", "redis-server");
    require_tool("openssl", "openssl");
    let kubernetes = file("kubernetes.yaml");
    let pod = &stateful_set(&kubernetes)["spec"]["template"]["spec"];
    let (container, secret) = (&pod["containers"][0], secret(&kubernetes));
    assert_eq!(texts(&container["args"]), image().1);

    // Each volume as its driver would fill it.
    let volumes = tempfile::tempdir().unwrap();
    let place = |name: &str| volumes.path().join(name);
    std::fs::create_dir(place("secrets")).unwrap();
    for (key, value) in &secret {
        std::fs::write(place("secrets").join(key), value).unwrap();
    }
    certificates(&place("tls"), &["syncline", "syncline-0"]);
    for (made, mounted) in
        [("ca.pem", "ca.crt"), ("syncline-0.pem", "tls.crt"), ("syncline-0-key.pem", "tls.key")]
    {
        std::fs::rename(place("tls").join(made), place("tls").join(mounted)).unwrap();
    }
    let mounts: Vec<(String, PathBuf)> = container["volumeMounts"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|mount| mount["name"] != "data")
        .map(|mount| (text(&mount["mountPath"]), place(&text(&mount["name"]))))
        .collect();

    let tls = |name: &str| place("tls").join(name).display().to_string();
    let sound =
        ["--appendonly", "yes", "--appendfsync", "always", "--aof-load-truncated", "no", "--port", "0"];
    let mut arguments: Vec<String> = sound.map(str::to_owned).into();
    arguments.extend(["--requirepass".to_owned(), secret["redis-password"].clone()]);
    for (name, value) in [("cert-file", "tls.crt"), ("key-file", "tls.key"), ("ca-cert-file", "ca.crt")] {
        arguments.extend([format!("--tls-{name}"), tls(value)]);
    }
    arguments.extend(["--tls-auth-clients", "no"].map(str::to_owned));
    let (_redis, port) = redis(volumes.path(), "--tls-port", &arguments);

    let redis = ("redis.syncline.svc:6379", format!("localhost:{port}"));
    let here = mounts.iter().map(|(there, here)| (&**there, here.display().to_string())).chain([redis]);
    let is_ready = ["cluster", "status", "--ready"].map(str::to_owned);
    becomes_ready(pod_environment(container, &secret), &is_ready, &here.collect::<Vec<_>>());
}

fn settings(environment: Environment) -> Settings {
    Settings::load(None, environment, &[]).unwrap_or_else(|error| panic!("{error}"))
}

/// Asserts the settings that every multi-node deployment needs.
fn is_a_cluster(settings: &Settings) {
    assert_eq!(settings.journal.store, StoreKind::Redis);
    assert_eq!(settings.cluster.listen.unwrap().port(), 7946);
    assert_eq!(settings.cluster.address_to_advertise().unwrap().port(), 7946);
    assert_eq!(settings.cluster.seeds.len(), 3);
    assert_eq!(settings.http.listen.port(), 7171);
    assert!(settings.http.tls.files().is_some() && settings.cluster.tls.ca.is_some());
    assert_eq!(settings.auth.tokens.len(), 1);
}

#[test]
fn the_nodes_of_the_compose_file_find_each_other() {
    let compose = file("compose.yaml");
    let services = &documents(&compose)[0]["services"];
    for name in ["a", "b", "c"] {
        let node = settings(compose_environment(&replace_random_secrets(&compose), &services[name]));
        is_a_cluster(&node);
        assert_eq!(node.node.name, name);
        assert!(node.cluster.seeds.contains(&format!("{name}:7946")));
        let certificate = format!("/keys/{name}.pem");
        assert_eq!(node.cluster.tls.cert.as_deref().unwrap().to_str(), Some(certificate.as_str()));
        let address = node.cluster.advertise.unwrap().ip().to_string();
        assert_eq!(services[name]["networks"]["default"]["ipv4_address"], *address);
    }
    let script = &texts(&services["keys"]["entrypoint"])[2];
    assert!(script.starts_with("sh /certificates.sh /keys syncline a b c && chown -R 10001 "), "{script}");
}

#[test]
fn the_manifest_gives_each_pod_time_to_leave() {
    let kubernetes = file("kubernetes.yaml");
    let pod = &stateful_set(&kubernetes)["spec"]["template"]["spec"];
    let container = &pod["containers"][0];
    let node = settings(pod_environment(container, &secret(&replace_random_secrets(&kubernetes))));
    is_a_cluster(&node);
    assert_eq!(node.node.name, "syncline-0");
    assert_eq!(node.cluster.advertise, Some("10.1.2.3:7946".parse().unwrap()));
    let names = &pod["volumes"][0]["csi"]["volumeAttributes"]["csi.cert-manager.io/dns-names"];
    assert!(
        text(names).starts_with(&format!("${{POD_NAME}}.{},", node.cluster.name)),
        "the first name is the node's"
    );
    for (probe, path) in [("readinessProbe", "/readyz"), ("livenessProbe", "/healthz")] {
        assert_eq!(container[probe]["httpGet"]["path"], path);
    }
    let budget =
        documents(&kubernetes).into_iter().find(|document| document["kind"] == "PodDisruptionBudget");
    assert_eq!(budget.unwrap()["spec"]["maxUnavailable"], "1");
    let leave = &texts(&container["lifecycle"]["preStop"]["exec"]["command"])[2];
    assert!(leave.contains("cluster drain") && leave.contains("--wait 30s"), "{leave}");
    let grace = Duration::from_secs(text(&pod["terminationGracePeriodSeconds"]).parse().unwrap());
    let needed = Duration::from_secs(30) + node.cluster.linger + node.shutdown.drain_for;
    assert!(grace >= needed, "{grace:?} must be more than {needed:?}");
    assert!(node.cluster.linger >= Duration::from_secs(4), "a readiness probe each 2 s, and some");
}

#[test]
fn the_image_matches_the_manifests_that_run_it() {
    let (image, kubernetes) = (file("Dockerfile"), file("kubernetes.yaml"));
    for line in [
        "cargo build --profile production --locked",
        "COPY ${INTEGRATION} /etc/syncline/integration",
        "USER 10001",
        "ca-certificates",
    ] {
        assert!(image.contains(line), "{line}");
    }
    assert!(
        image.contains("useradd --uid 10001")
            && image.contains("install -d -o syncline -m 700 /var/lib/syncline")
    );
    let context = &stateful_set(&kubernetes)["spec"]["template"]["spec"]["securityContext"];
    assert_eq!((&context["runAsUser"], &context["fsGroup"]), (&"10001".into(), &"10001".into()));
}

/// Runs promtool in the rules directory, and asserts that it succeeds.
fn promtool(arguments: &[&str]) {
    require_tool("promtool", "prometheus");
    let directory = format!("{}/deploy/prometheus", env!("CARGO_MANIFEST_DIR"));
    let run = Command::new("promtool").args(arguments).current_dir(directory).output().unwrap();
    let said = [run.stdout, run.stderr].concat();
    assert!(run.status.success(), "promtool {arguments:?}\n{}", String::from_utf8_lossy(&said));
}

#[test]
#[ignore = "full: tools"]
fn every_alert_fires_when_it_should() {
    promtool(&["check", "rules", "rules.yml"]);
    promtool(&["test", "rules", "rules.test.yml"]);
}

#[test]
fn every_alert_has_a_test_and_a_runbook() {
    let runbooks = file("../docs/operating/runbooks.md");
    let tests = documents(&file("prometheus/rules.test.yml")).remove(0);
    let cases: Vec<_> = list(&tests["tests"]).flat_map(|test| list(&test["alert_rule_test"])).collect();
    let rules = documents(&file("prometheus/rules.yml")).remove(0);
    for rule in list(&rules["groups"]).flat_map(|group| list(&group["rules"])) {
        let Some(alert) = rule["alert"].as_str() else { continue };
        assert!(
            runbooks.contains(&format!("\n## {alert}\n")),
            "docs/operating/runbooks.md does not explain {alert}"
        );
        let link = format!("docs/operating/runbooks.md#{}", alert.to_lowercase());
        assert_eq!(text(&rule["annotations"]["runbook"]), link);
        let is_tested =
            cases.iter().any(|case| case["alertname"] == alert && case["exp_alerts"][0].is_object());
        assert!(is_tested, "no case of rules.test.yml makes {alert} fire");
    }
}

/// Returns the items of a list; none if it is missing.
fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// A query of a panel or of a variable in `deploy/grafana`.
struct BoardQuery {
    /// The board and the panel or variable, for messages.
    place: String,
    expression: String,
    /// The labels that the board reads from the result.
    labels: Vec<String>,
}

/// Returns each part of `text` that lies between `open` and the next `close`.
fn find_between<'t>(text: &'t str, open: &str, close: char) -> Vec<&'t str> {
    text.split(open).skip(1).filter_map(|rest| rest.split(close).next()).collect()
}

fn read_board_queries() -> Vec<BoardQuery> {
    let mut queries = Vec::new();
    for entry in std::fs::read_dir(format!("{}/deploy/grafana", env!("CARGO_MANIFEST_DIR"))).unwrap() {
        let name = entry.unwrap().file_name().into_string().unwrap();
        let board: Value = serde_json::from_str(&file(&format!("grafana/{name}"))).unwrap();
        for variable in list(&board["templating"]["list"]).filter(|variable| variable["type"] == "query") {
            let query = text(&variable["query"]);
            let (series, label) = find_between(&query, "label_values(", ')')[0].rsplit_once(", ").unwrap();
            let place = format!("{name}, variable {}", variable["name"]);
            queries.push(BoardQuery { place, expression: series.to_owned(), labels: vec![label.to_owned()] });
        }
        for panel in list(&board["panels"]) {
            for target in list(&panel["targets"]) {
                let legend = target["legendFormat"].as_str().unwrap_or_default();
                queries.push(BoardQuery {
                    place: format!("{name}, panel {}", panel["title"]),
                    expression: text(&target["expr"]),
                    labels: find_between(legend, "{{", '}').into_iter().map(str::to_owned).collect(),
                });
            }
        }
    }
    assert!(queries.len() > 50, "the queries were not found");
    queries
}

#[test]
fn boards_name_only_metrics_and_labels_that_a_node_has() {
    let is_in_name = |c: char| c.is_ascii_alphanumeric() || c == '_';
    for BoardQuery { place, expression, labels } in read_board_queries() {
        // Without the values of labels, which may contain any character.
        let expression: String = expression.split('"').step_by(2).collect();
        // Prometheus adds these two to every series.
        let mut known = vec!["job", "instance"];
        for (at, _) in expression.match_indices("syncline_") {
            let tail = &expression[at..];
            let (name, rest) = tail.split_at(tail.find(|c: char| !is_in_name(c)).unwrap_or(tail.len()));
            let mut own = find_labels(name).unwrap_or_else(|| panic!("{place}: there is no metric {name}"));
            own.extend(["job", "instance"]);
            let matchers = rest.strip_prefix('{').and_then(|rest| rest.split('}').next()).unwrap_or_default();
            for label in matchers.split(|c: char| !is_in_name(c)).filter(|label| !label.is_empty()) {
                assert!(own.contains(&label), "{place}: {name} has no label {label}");
            }
            known.extend(own);
        }
        let groups = [" by (", " on (", " group_left ("].map(|open| find_between(&expression, open, ')'));
        let grouped = groups.into_iter().flatten().flat_map(|group| group.split(',')).map(str::trim);
        for label in grouped.chain(labels.iter().map(String::as_str)) {
            assert!(known.contains(&label), "{place}: no metric of the query has the label {label}");
        }
    }
}

#[test]
#[ignore = "full: tools"]
fn every_query_of_a_board_parses() {
    let to_group = |(number, query): (usize, BoardQuery)| {
        let expression = query.expression.replace("$__rate_interval", "1m").replace("$__range", "1h");
        let rule = json!({"record": format!("query_{number}"), "expr": expression});
        json!({"name": format!("{} ({number})", query.place), "rules": [rule]})
    };
    let groups: Vec<_> = read_board_queries().into_iter().enumerate().map(to_group).collect();
    let rules = tempfile::NamedTempFile::new().unwrap();
    // JSON is YAML too.
    std::fs::write(rules.path(), json!({"groups": groups}).to_string()).unwrap();
    promtool(&["check", "rules", rules.path().to_str().unwrap()]);
}
