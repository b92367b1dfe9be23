package dev.muster.benchmarks.kafka;

/** Passes the records of a topic to event-sourced entities, which report each stored payment to {@link Progress}. */
interface Intake {
    void resume();

    void pause();
}
