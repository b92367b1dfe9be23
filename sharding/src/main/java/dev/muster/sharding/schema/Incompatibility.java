package dev.muster.sharding.schema;

/**
 * Something that one release writes and another cannot read.
 *
 * @param severity how much of it
 * @param description what it is, without the entity type
 * @param remedy what to write in Java
 */
public record Incompatibility(Severity severity, String description, String remedy) {
    /** How much cannot be read. */
    public enum Severity {
        /** Numbers that are too large for the reader's type, or more exact. */
        NUMERIC_NARROWING,
        /** Some values: those that the reader does not know. */
        SOME_VALUES,
        /** All values, or nearly all. */
        ALL_VALUES
    }

    @Override
    public String toString() {
        return description + "; " + remedy;
    }
}
