package dev.muster.sharding.schema;

/**
 * A component that a record has lost together with one that it has gained, which may be the same under a new name.
 *
 * @param recordName the reader's name for the record
 */
public record ComponentReplacement(String recordName, String lost, String gained) {}
