package dev.muster.runtime.generator;

/** Identifies a generated entity, which is either {@link Journaled} or {@link Stateful}. */
record Address(boolean isEventSourced, String id) {
    Class<?> type() {
        return isEventSourced ? Journaled.class : Stateful.class;
    }

    @Override
    public String toString() {
        return type().getSimpleName() + " [" + id + "]";
    }
}
