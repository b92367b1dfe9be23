package dev.muster.benchmarks.kafka;

/**
 * The value of a record, and the event that an account stores for it.
 *
 * @param number counts the payments of one account from 1
 * @param sentMicros the wall-clock time at which the record was produced
 */
public record Payment(long number, long sentMicros) {
    static Payment parse(String text) {
        int space = text.indexOf(' ');
        return new Payment(Long.parseLong(text.substring(0, space)), Long.parseLong(text.substring(space + 1)));
    }

    String format() {
        return number + " " + sentMicros;
    }
}
