package dev.muster.entityapi.schema;

import java.util.Comparator;

/**
 * A component that another release stores in a record, and that the reader's record lacks.
 *
 * @param storedName the name and version of the event or state that contains the record
 * @param recordName the reader's name for the record
 */
public record UnreadComponent(String storedName, String recordName, String name)
        implements Comparable<UnreadComponent> {
    /** Starts the name of a Protobuf field or constant, which has only a number. */
    static final String NUMBER_MARK = "#";

    /** Starts the name of a whole event that the reader lacks. */
    private static final String EVENT_MARK = "*";

    private static final Comparator<UnreadComponent> ORDER = Comparator.comparing(UnreadComponent::storedName)
            .thenComparing(UnreadComponent::recordName)
            .thenComparing(UnreadComponent::name);

    /** Stands for a whole event, by its name and version. */
    public static UnreadComponent ofEvent(String storedName) {
        return new UnreadComponent(storedName, storedName, EVENT_MARK + storedName);
    }

    public boolean isEvent() {
        return name.startsWith(EVENT_MARK);
    }

    /** Returns the name under which an operator sees it. */
    public String displayName() {
        return isEvent() ? recordName : recordName + "." + name;
    }

    /** Returns the declaration with which a release gives up the values of this component. */
    public String dropRemedy() {
        return name.startsWith(NUMBER_MARK)
                ? "reserve the number " + name.substring(NUMBER_MARK.length()) + " in " + recordName
                : "write @Wire(dropped = \"" + name + "\") on " + recordName;
    }

    @Override
    public int compareTo(UnreadComponent other) {
        return ORDER.compare(this, other);
    }
}
