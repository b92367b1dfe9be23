package dev.muster.sharding.schema;

/**
 * Something that one release writes and another cannot read.
 *
 * @param severity how much of it
 * @param sentence what it is, without the entity type
 * @param cure what to write in Java
 */
public record Finding(Severity severity, String sentence, String cure) {
    /** How much cannot be read. */
    public enum Severity {
        /** Numbers that are too large for the reader's type, or more exact. */
        LARGE_NUMBERS,
        /** Some values: those that the reader does not know. */
        SOME,
        /** All values, or nearly all. */
        ALL
    }

    @Override
    public String toString() {
        return sentence + "; " + cure;
    }
}
