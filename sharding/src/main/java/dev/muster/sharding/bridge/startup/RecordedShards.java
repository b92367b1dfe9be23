package dev.muster.sharding.bridge.startup;

import java.util.List;

/**
 * How a type's stored lists are divided into shards: their number, and the separator of the type's placement key.
 *
 * <p>With a separator, the number is recorded with a plus sign. A version without placement keys can then still parse
 * it, but finds that it differs from its own, and refuses to host the type. If such a version converts the store, it
 * writes a plain number, which invalidates the separator.
 */
final class RecordedShards {
    static final String SEPARATOR = "placement-separator";

    private RecordedShards() {}

    static String toText(int shards, String separator) {
        return (separator.isEmpty() ? "" : "+") + shards;
    }

    /** Returns the recorded separator, or the one that an unfinished change aims for. */
    static String separatorOf(SettingsRecord record, String type) {
        return record.get(type, StoreChecks.SHARDS)
                .filter(value -> !value.matches("[0-9]+"))
                .flatMap(value -> record.get(type, SEPARATOR))
                .orElse("");
    }

    static SettingsRecord withSeparator(SettingsRecord record, String type, String separator) {
        return separator.isEmpty()
                ? record.withValuesOf(SettingsRecord.EMPTY, List.of(type), SEPARATOR)
                : record.with(type, SEPARATOR, separator);
    }
}
