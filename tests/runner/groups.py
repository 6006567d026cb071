"""The groups of `scripts/test full`. A Rust test joins one with `#[ignore = "full: NAME"]`."""

from dataclasses import dataclass, field

UNITTEST = "python3 -m unittest discover --start-directory"
USUAL_COMMANDS = {
    "the runner of tests": f"{UNITTEST} tests/runner --top-level-directory .",
    "order in the sources": f"{UNITTEST} tests/tidy",
}


@dataclass
class Group:
    """The Rust tests with the group's mark, and then its commands."""

    about: str
    minutes: int
    # Sets of scripts/tools.
    tools: tuple[str, ...] = ()
    commands: dict[str, str] = field(default_factory=dict)
    # `{seed}` is new for each run, unless SEED is set.
    environment: dict[str, str] = field(default_factory=dict)
    is_serial: bool = False
    repeats_usual: bool = False
    also_marked: tuple[str, ...] = ()
    # A command that runs once for each of SEEDS, with a time limit and a log of its own.
    for_each_seed: str = ""


NEW_SEED = dict.fromkeys(["KILL_SEED", "SIGN_IN_SEED", "CLUSTER_SEED", "PARTITION_SEED"], "{seed}")
MANY_SEEDS = {
    **NEW_SEED,
    **dict.fromkeys(["SIM_FIRST", "FUZZ_SEED", "JOURNAL_SEED", "PROPTEST_RNG_SEED"], "{seed}"),
    "SIM_SEEDS": "full",
    "GOSSIP_SEEDS": "100",
    "FUZZ_ROUNDS": "3000",
    "JOURNAL_CASES": "300",
    "JOURNAL_POWER_CUTS": "600",
    "PROPTEST_CASES": "600",
    "KILLS": "20",
    "SIGN_IN_KILLS": "5",
}
LEDGER = "scripts/systems tests/systems/ledger"
FAKE_ERPS = "not tryton and not odoo"

GROUPS = {
    "releases": Group("files, stores and interfaces of each release", 2, ("redis",), {"releases": f"{UNITTEST} tests/releases"}),
    "redis": Group("the store in Redis, and one failover", 2, ("redis",)),
    "connections": Group(
        "keys from the console, under a policy and in a cluster", 2, ("redis",), {"connections": f"{UNITTEST} tests/connections"}
    ),
    "real-order": Group(
        "orders from a real Vendure into a real Tryton", 5, ("python", "node"), {"real order": "scripts/real order --short"}
    ),
    "seeds": Group(
        "the usual tests and `redis`, with many new seeds",
        12,
        ("redis",),
        environment=MANY_SEEDS,
        repeats_usual=True,
        also_marked=("redis",),
    ),
    "long": Group("tests that need nothing but time", 8, environment={"SIM_SEEDS": "full"}),
    "rules": Group("typed rules against release 0.4, and planted faults", 25),
    "cluster": Group("real clusters, replicas and leases", 15, ("redis",), environment=NEW_SEED, is_serial=True),
    "readiness": Group(
        "primaries of a Redis Cluster are away; a single node stalls",
        2,
        ("redis",),
        {"readiness": "python3 -m unittest tests/operations/test_readiness.py"},
    ),
    "partitions": Group("cut networks; needs root", 3, ("redis", "network"), environment=NEW_SEED, is_serial=True),
    "tools": Group(
        "with sshd, gpg, Prometheus, helm and an OpenID provider",
        4,
        ("tools", "node", "redis", "lints"),
        {"chart and cluster init": f"{UNITTEST} tests/scripts"},
    ),
    "browser": Group("the console in Chromium", 13, ("browser",), is_serial=True),
    "package": Group("the Debian package and the tarball", 2, ("package",)),
    "instructions": Group("instructions of a message and an order", 2, ("valgrind",)),
    "comparison": Group(
        "the benchmark's orders make the same calls as on Restate",
        4,
        ("node",),
        {"comparison": """sh -c 'scripts/bench orders "$SYNCLINE" --runs 100:100 --restate'"""},
    ),
    "contracts": Group(
        "the API, judged by other people's programs", 3, ("python", "node", "redis"), {"contracts": "scripts/contracts"}
    ),
    "described": Group("connectors, judged by the vendors' libraries", 9, ("python",), {"described": "scripts/systems"}),
    "ledger": Group(
        "namesakes and restores, on the fake and simulated ERPs",
        2,
        ("python",),
        {"ledger": f"{LEDGER} -m quick -k '{FAKE_ERPS}'"},
    ),
    "ledger-fakes": Group(
        "all situations and histories on those, and 600 orders",
        16,
        ("python", "redis"),
        {
            "situations": f"{LEDGER} -k '{FAKE_ERPS}'",
            "money on Redis": f"env HISTORY_STORE=redis {LEDGER}/test_money_histories.py -k xero",
            "600 orders": f"env ORDERS=600 {LEDGER} -k 'simulated and midst'",
        },
        environment={"HISTORY_SEED": "{seed}"},
    ),
    "ledger-real": Group(
        "all situations and histories, in Tryton and Odoo",
        25,
        ("python", "postgres"),
        {erp: f"{LEDGER} -k {erp}" for erp in ("tryton", "odoo19", "odoo16")},
    ),
    "real-sync": Group(
        "two-way sync of a real Vendure and a real Tryton", 6, ("python", "node"), {"real sync": "scripts/real sync"}
    ),
    "real-packages": Group(
        "three packages, and two companies, on Vendure and Tryton",
        5,
        ("python", "node"),
        {"real packages": "scripts/real packages"},
    ),
    "real-tie-out": Group(
        "a saboteur in a real Tryton, and the tie-out",
        13,
        ("python", "node"),
        {"real tie-out": "scripts/real tie-out --orders 1 --changes 21"},
    ),
    "real-month": Group(
        "a month in Vendure and Odoo, with settlement files, to its close",
        12,
        ("python", "postgres", "node"),
        {"real month": "scripts/real month --orders 60 --changes 25"},
    ),
    "tryton": Group(
        "the connector for Tryton, on the real one",
        5,
        ("python",),
        {"tryton": "scripts/systems tests/systems/real/tryton_test.py"},
    ),
    "odoo": Group(
        "the connector for Odoo, on the real one",
        15,
        ("python", "postgres"),
        {"odoo": "scripts/systems tests/systems/real/odoo_test.py tests/systems/real/adapted_test.py"},
    ),
    "real-plans": Group(
        "edits, returns, restores and a go-live, in Tryton and Odoo",
        14,
        ("python", "postgres", "node"),
        {
            "real plans": "scripts/systems "
            + " ".join(f"tests/systems/real/{name}_test.py" for name in ("plan", "edits", "settings", "go_live"))
        },
    ),
    "real-employee": Group(
        "joiners and leavers in Odoo, a SCIM directory and Roundup",
        5,
        ("python", "postgres"),
        {"real employee": "scripts/systems tests/systems/real/employee_test.py"},
    ),
    "real-supplier": Group(
        "suppliers and bills in Tryton, Odoo and Roundup",
        8,
        ("python", "postgres"),
        {"real supplier": "scripts/systems tests/systems/real/supplier_test.py"},
    ),
    "real-subscription": Group(
        "invoices of Tryton and a fake Stripe, by month",
        10,
        ("python",),
        {"real subscription": "scripts/systems tests/systems/real/subscription_test.py"},
    ),
    "real-deals": Group(
        "deals of Odoo's CRM in Tryton and Roundup",
        6,
        ("python", "postgres"),
        {
            "real deals": "scripts/systems tests/systems/real/deal_test.py",
            "real escalations": "scripts/systems tests/systems/real/escalation_test.py",
        },
    ),
    "real-warehouse": Group(
        "a second Odoo as the warehouse of such deals",
        8,
        ("python", "postgres"),
        {"real warehouse": "scripts/systems tests/systems/real/warehouse_test.py"},
    ),
    "real-story": Group(
        "one deal through CRM, books, warehouse and desk, to its tie-out",
        8,
        ("python", "postgres"),
        {"real story": "scripts/systems tests/systems/real/deal_story_test.py -s"},
    ),
    "real-bookkeeper": Group(
        "a bookkeeper's month in Chromium, on Vendure and Tryton",
        5,
        ("python", "node", "browser"),
        {"real bookkeeper": "scripts/systems tests/systems/real/bookkeeper_test.py"},
    ),
    "real-setup": Group(
        "from an empty folder to paid invoices in Chromium, on Vendure and Tryton",
        10,
        ("python", "node", "browser"),
        {"real set-up": "scripts/systems tests/systems/real/setup_test.py"},
    ),
    "real-master-data": Group(
        "customers and items between Odoo and Tryton",
        5,
        ("python", "postgres", "browser"),
        {"real master data": "scripts/systems tests/systems/real/master_data_test.py tests/systems/real/subscriber_test.py"},
    ),
    "real-regions": Group(
        "two regions on Redis, and a real Tryton",
        3,
        ("python", "redis"),
        {"real regions": "scripts/systems tests/systems/real/region_test.py"},
    ),
    "together": Group(
        "restore, erasure, archive and cluster, where they meet",
        6,
        ("redis",),
        {"together": "python3 -B tests/privacy/test_together.py", "rounds": "python3 -B tests/privacy/test_rounds.py"},
    ),
    "governance": Group(
        "rights after a restore, rates in a cluster, regions' consoles",
        2,
        ("redis",),
        {"governance": "python3 -B tests/privacy/test_governance.py"},
    ),
    "calls": Group(
        "a refused key, the end of an API, and the calls on a timeline",
        4,
        ("redis",),
        {"warnings": "python3 -B tests/privacy/test_warnings.py", "calls": "python3 -B tests/privacy/test_calls.py"},
    ),
    "changes": Group(
        "a vendor changes its answers and webhooks; also on three nodes",
        6,
        ("python", "redis"),
        {"changes": "scripts/systems tests/changes -m 'not long'"},
    ),
    "changes-all": Group(
        "seeded changes in the shipped systems, and 10,000 unchanged records",
        30,
        ("python", "postgres", "node"),
        {"all changes": "scripts/systems tests/changes -m long"},
        environment={"CHANGE_SEED": "{seed}"},
    ),
    "spool": Group(
        "three nodes while Redis is away; OUTAGE=120", 3, ("redis",), {"spool": "python3 -m unittest tests/spool/test_spool.py"}
    ),
    "operations": Group(
        "operations in any order, on the packages; SEEDS=1-50",
        8,
        ("redis",),
        {
            name: f"python3 -m unittest tests/operations/test_{name}.py"
            for name in ("statement", "held_lines", "migration", "skus", "switches", "write_counts", "backup", "full_redis")
        }
        | {"warehouse": "python3 -m unittest tests/operations/test_warehouse.py"}
        | {"resting": "python3 -m unittest tests/operations/test_operations.py -k .Resting."},
        for_each_seed="python3 -m unittest tests/operations/test_operations.py -k .Operations.",
    ),
    "year": Group(
        "a shop's first 70 days on three nodes, with a moved date",
        3,
        ("redis", "prometheus"),
        {"year": "scripts/year --orders 400 --days 70"},
    ),
    "bugs": Group("bugs planted from outside the simulations", 2),
    # These three build the program again. With CI set, a missing server fails its tests.
    "servers": Group(
        "real brokers, databases, file and mail servers",
        15,
        ("kafka", "servers"),
        {"servers": "env -u SYNCLINE CI=true scripts/servers"},
    ),
    "upgrade": Group(
        "a cluster, to the next release and from the last",
        25,
        ("redis",),
        {"to the next": "scripts/upgrade", "from the last": "scripts/upgrade fd0b1c2e"},
        is_serial=True,
    ),
    "mutants": Group("bugs planted by patches and a build", 45, ("redis",), {"mutants": "scripts/mutants"}),
}
