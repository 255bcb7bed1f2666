//! Checks that the tables of the page and the tests have the same rows.

const PAGE: &str = include_str!("../../../docs/actors/coming-from.md");
const PORTS: &str = include_str!("ports.rs");
const ACTORS: &str = include_str!("counter.rs");

/// The heading of each table, and the source of its tests.
const TABLES: [(&str, &str); 4] = [
    ("Differences from a task", include_str!("from_tasks.rs")),
    ("Differences from kameo", include_str!("from_kameo.rs")),
    ("Differences from actix", include_str!("from_actix.rs")),
    ("Differences from ractor", include_str!("from_ractor.rs")),
];

/// The comment before the tests that belong to no single row.
const END_OF_ROWS: &str = "// The remaining tests belong to no single row.";

struct Row {
    condition: &'static str,
    remedy: &'static str,
}

fn rows(heading: &str) -> Vec<Row> {
    let lines = PAGE
        .lines()
        .skip_while(|line| line.strip_prefix("### ") != Some(heading));
    let table = lines
        .skip_while(|line| !line.starts_with('|'))
        .take_while(|line| line.starts_with('|'));
    let row = |line: &'static str| match line.split('|').map(str::trim).collect::<Vec<_>>()[..] {
        ["", condition, _, _, remedy, ""] => Row { condition, remedy },
        _ => panic!("this row does not have four cells: {line}"),
    };
    table.skip(2).map(row).collect()
}

/// Returns the row that each test names, and the test's code.
fn tests(source: &str) -> Vec<(&str, &str)> {
    let tests = source
        .split("/// Row: ")
        .skip(1)
        .map(|test| test.split_once('\n').unwrap());
    tests
        .map(|(condition, code)| (condition.trim_end(), code))
        .collect()
}

/// Returns the code of the port that a test runs.
fn port_of(test: &str) -> &'static str {
    let name = test
        .split_once("ports::")
        .unwrap()
        .1
        .split_once(',')
        .unwrap()
        .0;
    let mut ports = PORTS.split("pub async fn ");
    ports
        .find(|port| port.starts_with(&format!("{name}(")))
        .unwrap()
}

/// Returns true if a line of `code` has `span`, in which `…` stands for anything.
fn has_span(code: &str, span: &str) -> bool {
    code.lines().any(|line| {
        span.split('…')
            .try_fold(line, |rest, part| Some(rest.split_once(part)?.1))
            .is_some()
    })
}

#[test]
fn each_row_has_a_test_and_each_test_a_row() {
    for (heading, source) in TABLES {
        let source = source.split_once(END_OF_ROWS).unwrap().0;
        let documented: Vec<_> = rows(heading).iter().map(|row| row.condition).collect();
        let tested: Vec<_> = tests(source).iter().map(|test| test.0).collect();
        assert_eq!(documented, tested, "{heading}");
        let attributes =
            source.matches("#[test]").count() + source.matches("#[tokio::test").count();
        assert_eq!(
            attributes,
            tested.len(),
            "{heading}: each row needs exactly one test"
        );
    }
}

#[test]
fn each_table_of_differences_has_tests() {
    let headings = PAGE.lines().filter_map(|line| line.strip_prefix("### "));
    let tables: Vec<_> = headings
        .filter(|heading| heading.starts_with("Differences"))
        .collect();
    assert_eq!(tables, TABLES.map(|table| table.0));
}

#[test]
fn each_restoring_line_is_in_the_port_of_its_row() {
    let shared = PORTS.split("pub async fn ").next().unwrap();
    for (heading, source) in TABLES {
        for (Row { condition, remedy }, (_, test)) in rows(heading).into_iter().zip(tests(source)) {
            let has_line = !remedy.starts_with("None.");
            assert_eq!(
                has_line,
                test.contains("assert_restorable("),
                "{heading}: {condition}"
            );
            assert_eq!(
                !has_line,
                test.contains("assert_differs("),
                "{heading}: {condition}"
            );
            let code = [port_of(test), shared, ACTORS].concat();
            for span in remedy.split('`').skip(1).step_by(2).filter(|_| has_line) {
                assert!(
                    has_span(&code, span),
                    "{heading}: {condition}: the port has no `{span}`"
                );
            }
        }
    }
}
