package dev.muster.entityapi.schema;

import java.util.Set;

/**
 * What the annotations of one record declare about its earlier forms. This is not part of the protocol lines, so a
 * declaration does not make a new release.
 *
 * @param recordName the name of the record in the schema
 * @param components the wire names of its components, which distinguish it from other records with that name
 * @param dropped the former components whose values are to be ignored
 * @param added the components that are annotated with their own name, which declares that they were not renamed
 * @param expendable the components that a release without them may ignore
 */
public record DeclaredChange(
        String recordName, Set<String> components, Set<String> dropped, Set<String> added, Set<String> expendable) {
    public DeclaredChange {
        components = Set.copyOf(components);
        dropped = Set.copyOf(dropped);
        added = Set.copyOf(added);
        expendable = Set.copyOf(expendable);
    }
}
