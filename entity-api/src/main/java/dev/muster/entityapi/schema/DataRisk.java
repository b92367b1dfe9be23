package dev.muster.entityapi.schema;

import org.jspecify.annotations.Nullable;

/**
 * Events, states, requests or replies that one release may have stored, and that another would not read whole. Only the
 * store shows whether they exist.
 *
 * @param storedName the name and version under which the affected values are stored; empty if all are affected
 * @param replacement null unless a component may have been renamed or moved
 * @param changedType the reader's type for a value that was written as another type; null for any other risk
 */
public record DataRisk(
        String typeName,
        boolean isInEvents,
        String storedName,
        Kind kind,
        Incompatibility incompatibility,
        @Nullable ComponentReplacement replacement,
        @Nullable String changedType) {
    /** Whether the writer and the reader can serve together as long as no affected value is stored. */
    public enum Kind {
        /** They can, and the change is usually harmless, so that only a stored value is a reason to object. */
        UNLIKELY,
        /** They can if the writer holds back the affected values, which {@link ReadabilityChecker} recognizes. */
        AVOIDABLE,
        /** They cannot, because they disagree on the meaning of a value. */
        EXCLUSIVE
    }

    /** Returns whether both risks concern the same values. Their remedies may differ. */
    public boolean isSameAs(DataRisk other) {
        return storedName.equals(other.storedName)
                && incompatibility.description().equals(other.incompatibility.description());
    }

    @Override
    public String toString() {
        return typeName + ": " + incompatibility;
    }
}
