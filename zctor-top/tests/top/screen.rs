//! The window and its keys.

use std::time::Duration;

use ratatui::crossterm::event::KeyCode;
use ratatui::style::Color;
use zctor::Metrics;
use zctor::prelude::*;
use zctor_inspector::Inspector;
use zctor_top::Client;

use crate::support::{Bank, PRINTED, Program, UNPRINTABLE, Vault, assert_has};

#[test]
fn healthy_system_shows_first_line_figures_and_tree() {
    let program = Program::start();
    let mut top = program.top();
    let screen = top.wait_for("market All well: ");
    assert_has(
        &screen,
        &["3 actors", "0 lost", "▁ now", "\nbank 0", "\ntill 0"],
    );
    assert!(!top.keys(" ").contains("bank"));
    assert_has(&top.keys(" "), &["bank"]);
    top.size.0 = 160;
    assert_has(
        &top.screen(),
        &["Most mail", "Slowest", "Most errors", "no events"],
    );
    top.keys("q");
    assert!(top.app.has_quit());
}

#[test]
fn stuck_actor_is_named_in_first_line_with_its_chain() {
    let program = Program::with(
        Metrics::Exact,
        Inspector::builder().stuck_after(Duration::from_millis(200)),
    );
    let mut top = program.top();
    program.shop.bank().hang().unwrap();
    for _ in 0..8 {
        program.shop.till().sell().unwrap();
    }
    assert_has(
        &top.wait_for("market bank holds up till"),
        &["waits for bank", "Hang"],
    );
    top.keys("6");
    top.wait_for("→ till waits (Charge, answer) for\n→ bank in Hang");
    top.keys("2");
    top.wait_for("Most mail waiting growth\ntill 7");
    let by_mail = top.keys("1o");
    assert!(by_mail.find("\ntill 7").unwrap() < by_mail.find("\nbank 1").unwrap());
}

#[test]
fn searched_actor_opens_with_state_and_messages() {
    let program = Program::start();
    let mut top = program.top();
    assert_has(&top.keys("/q"), &["nothing matches"]);
    assert!(!top.app.has_quit());
    top.press(KeyCode::Backspace);
    assert!(!top.keys("BAN\n").contains("till"));
    top.keys("\n");
    top.repeat_until("Last messages took waited ago\nNote", || {
        program.shop.bank().note("gold".into()).wait().unwrap()
    });
    assert_has(
        &top.wait_for("State\nVault\nnote: gold"),
        &["parent Shop", "restarts 0, 100 left"],
    );
    assert_has(&top.press(KeyCode::Esc), &["/BAN"]);
    assert_has(&top.press(KeyCode::Esc), &["till"]);
}

#[test]
fn crash_is_listed_and_opens_with_backtrace() {
    let program = Program::start();
    let mut top = program.top();
    program.shop.bank().crash("out of coins".into()).unwrap();
    top.keys("2");
    top.wait_for("Most errors errors restarts\nbank 1 1");
    top.keys("4/bank crashed\n");
    top.wait_for("out of coins");
    top.keys("\n");
    assert_has(&top.wait_for("Backtrace"), &["support.rs"]);
}

#[test]
fn moving_back_shows_earlier_actors_and_events() {
    let program = Program::start();
    let mut top = program.top();
    Bank::builder(Vault::default())
        .name("latecomer")
        .spawn(&program.system)
        .unwrap();
    program.shop.bank().crash("out of coins".into()).unwrap();
    top.wait_for("latecomer");
    top.keys("4");
    top.wait_for("out of coins");
    for _ in 0..300 {
        top.app.key(KeyCode::Char('[').into());
    }
    assert_has(&top.refresh(), &["s ago", "┃", "3 actors", "no events"]);
    assert!(!top.keys("1").contains("latecomer"));
    assert_has(&top.keys("K"), &["press n first"]);
    assert_has(&top.keys("n"), &["latecomer", "4 actors"]);
}

#[test]
fn control_acts_only_when_confirmed() {
    let program = Program::start();
    let mut top = program.top();
    assert_has(&top.keys("j\nK"), &["Press y to kill bank"]);
    top.keys("nPy");
    assert_has(&top.wait_for(" paused\nmessages"), &["restarts 0"]);
    top.keys("Uy");
    top.wait_for(" running\nmessages");
    top.keys("Ry");
    top.wait_for("\nrestarts 1");
}

#[test]
fn controls_and_metrics_off_say_how_to_switch_them_on() {
    let program = Program::with(Metrics::Off, Inspector::builder());
    let mut top = program.top();
    assert_has(
        &top.keys("jK"),
        &["controls(true)", "metrics are off", "not checked"],
    );
    assert_has(&top.keys("3"), &["Metrics::Sampled"]);
}

#[test]
fn flows_and_followed_message_are_shown_only_with_tracing() {
    let program = Program::start();
    let mut top = program.top();
    let sell = || program.shop.till().sell().unwrap();
    let expected = match program.system.flows() {
        Some(_) => [
            "Till → Bank: Charge",
            "till → bank: Charge",
            "\nbank: Charge",
        ],
        None => ["`tracing`"; 3],
    };
    top.keys("5");
    top.repeat_until(expected[0], sell);
    top.keys(" ");
    top.repeat_until(expected[1], sell);
    top.keys("3/sell\n");
    top.repeat_until("Till.Sell", sell);
    top.keys("\n");
    top.repeat_until(expected[2], sell);
}

#[test]
fn control_characters_in_name_state_and_panic_are_replaced() {
    let program = Program::start();
    let bank = Bank::builder(Vault::default())
        .name(UNPRINTABLE)
        .spawn(&program.system)
        .unwrap();
    bank.note(UNPRINTABLE.into()).wait().unwrap();
    let mut top = program.top();
    top.wait_for(PRINTED);
    top.keys("G\n");
    top.wait_for(&format!("note: {PRINTED}"));
    assert_has(&top.keys("K"), &[&format!("kill {PRINTED}")]);
    let mut plain = top.app.plain_text();
    bank.crash(UNPRINTABLE.into()).unwrap();
    top.keys("n4");
    top.wait_for("panicked");
    plain += &top.app.plain_text();
    assert_has(&plain, &[PRINTED]);
    assert!(
        !plain.replace('\n', "").contains(char::is_control),
        "{plain:?}"
    );
}

#[test]
fn tiny_window_keeps_first_line_on_every_page() {
    let program = Program::start();
    let mut top = program.top();
    program.shop.bank().note("金庫".repeat(40)).wait().unwrap();
    for keys in ["1", "2", "3", "4", "5", "6", "?", "1j\n"] {
        top.keys(keys);
        top.refresh();
        for width in [0, 1, 2, 7, 25, 130] {
            for height in [0, 1, 2, 3, 12] {
                top.size = (width, height);
                let screen = top.press(KeyCode::PageDown);
                assert!(
                    width < 7 || height == 0 || screen.starts_with("market"),
                    "{screen}"
                );
            }
        }
    }
    top.size = (20, 3);
    assert_has(&top.keys("1G"), &["till"]);
}

#[test]
fn restarted_program_gets_no_control_meant_for_the_old_one() {
    let (old, new) = (Program::start(), Program::start());
    let mut top = old.top();
    new.shop.bank().note("kept".into()).wait().unwrap();
    top.keys("jKy");
    top.client = Client::new(&new.address(), None).unwrap();
    assert_has(&top.refresh(), &["the program has started again"]);
    top.keys("j\n");
    top.wait_for("note: kept");
}

#[test]
fn stopped_inspector_leaves_tree_and_withdraws_all_well() {
    let program = Program::start();
    let mut top = program.top();
    program.inspector.stop();
    let screen = top.wait_for("market Not connected: no answer from http://127.0.0.1");
    assert!(
        screen.contains("▾ Shop") && !screen.contains("All well"),
        "{screen}"
    );
}

#[test]
fn first_line_is_green_only_if_all_checks_ran() {
    for (metrics, color) in [
        (Metrics::Exact, Color::Green),
        (Metrics::Off, Color::Yellow),
    ] {
        let program = Program::with(metrics, Inspector::builder());
        assert_eq!(program.top().color_at(10, 0), color);
    }
}
