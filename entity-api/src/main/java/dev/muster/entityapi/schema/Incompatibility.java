package dev.muster.entityapi.schema;

/**
 * Data that one release writes and another cannot read.
 *
 * @param severity which values are affected
 * @param description what cannot be read, without the name of the entity type
 * @param remedy the code change that fixes it
 */
public record Incompatibility(Severity severity, String description, String remedy) {
    /** Which values cannot be read. */
    public enum Severity {
        /** Numbers that are too large or too precise for the reader's type. */
        NUMERIC_NARROWING,
        /** Only some values, such as an enum constant that the reader lacks. */
        SOME_VALUES,
        /** All values, or nearly all. */
        ALL_VALUES
    }

    @Override
    public String toString() {
        return description + "; " + remedy;
    }
}
