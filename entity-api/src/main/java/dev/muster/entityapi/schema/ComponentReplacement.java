package dev.muster.entityapi.schema;

/**
 * A component that a record has lost together with a new one, which may be the same under another name or in another
 * record.
 *
 * @param recordName the reader's name for the record that has lost the component
 * @param gainingRecordName the reader's name for the record that has the new component
 */
public record ComponentReplacement(String recordName, String lost, String gainingRecordName, String gained) {
    /** Returns whether the component has kept its name, and so has changed its record. */
    public boolean isMove() {
        return lost.equals(gained);
    }
}
