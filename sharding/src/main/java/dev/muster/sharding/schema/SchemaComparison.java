package dev.muster.sharding.schema;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.schema.Incompatibility.Severity;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Compares two releases' schemas of one entity type, and finds what the reader cannot read of the data that the writer
 * produces. Not thread safe.
 */
@Pure
public final class SchemaComparison {
    private static final String NEW_VERSION_REMEDY =
            "keep the old record under another class name with @Wire(\"%s\"), give the new one the "
                    + "next version, convert the old one with %s(...), and convert the new one back with "
                    + "%s(...), so that it can be stored before all members run this release";

    /** The built-in requests that contain a workflow's plan only as its state or its start request does. */
    private static final Set<String> PLAN_COPIES = Set.of("Workflow.AwaitResult", "Workflow.StartChild");

    private final EntitySchema writer;
    private final EntitySchema reader;
    private final Predicate<String> isExplicitName;
    private final List<Incompatibility> incompatibilities = new ArrayList<>();
    private final Set<String> visitedTypePairs = new HashSet<>();

    /**
     * Whether the reader lacks a written component. That is harmless in an event, but makes the reader reject a
     * request.
     */
    private boolean hasUnreadComponent;

    /**
     * Creates a comparison.
     *
     * @param isExplicitName tests whether a new component or request has an explicit wire name, in which case it is not
     *     reported as a probable rename
     */
    public SchemaComparison(EntitySchema writer, EntitySchema reader, Predicate<String> isExplicitName) {
        this.writer = writer;
        this.reader = reader;
        this.isExplicitName = isExplicitName;
    }

    /**
     * Returns the stored events and states that the reader would lose. The state of an event-sourced entity is ignored,
     * because it is recomputed from the events.
     */
    public List<Incompatibility> compareStoredData() {
        incompatibilities.clear();
        visitedTypePairs.clear();
        if (writer.isPersistent() && (!reader.isPersistent() || writer.isEventSourced() != reader.isEventSourced())) {
            report(
                    Severity.ALL_VALUES,
                    "its entities are stored by their " + (writer.isEventSourced() ? "events" : "state")
                            + ", which this release would not read",
                    "give the new class another name, and have it request the data that it needs "
                            + "from the old entity type");
            return List.copyOf(incompatibilities);
        }
        writer.events().forEach((name, components) -> {
            Map<String, SchemaType> readable = reader.findReadableEvent(name);
            if (readable == null) {
                report(
                        Severity.ALL_VALUES,
                        "the event " + name + " is stored, and cannot be read",
                        "if its record was renamed, write @Wire(\"" + EntitySchema.stripVersion(name)
                                + "\") on the new one; otherwise keep the record, and convert it with upcast(...)");
            } else {
                compareComponents(
                        new Location("the event " + name, newVersionRemedy(name, "upcast")), components, readable);
            }
        });
        if (!writer.isEventSourced()) {
            writer.states().forEach(this::compareState);
        }
        return List.copyOf(incompatibilities);
    }

    /**
     * Returns the writer's requests that the reader cannot read. Requests that the reader does not have at all are
     * ignored, unless they have probably been renamed.
     */
    public List<Incompatibility> compareRequests() {
        forEachCommonRequest((name, written, read) -> compareComponents(
                new Location("the request " + name, "give the new request a name of its own"),
                written.components(),
                read.components()));
        writer.requests().forEach((name, requestSchema) -> {
            if (reader.findReadableRequest(name) == null
                    && !requestSchema.components().isEmpty()) {
                findRenameCandidate(writer.requests(), requestSchema, reader.requests())
                        .ifPresent(candidate -> report(
                                Severity.SOME_VALUES,
                                "the request " + name + " is not known, and " + candidate + " is new",
                                "if it was renamed, write @Wire(\"" + name + "\") at " + candidate
                                        + "; if not, write @Wire(\"" + candidate + "\") there"));
            }
        });
        return List.copyOf(incompatibilities);
    }

    /** Returns the writer's replies that the reader cannot read, for the requests that both have. */
    public List<Incompatibility> compareReplies() {
        forEachCommonRequest((name, written, read) -> compareTypes(
                new Location("the reply to " + name, "give the new request a name of its own"),
                written.reply(),
                read.reply()));
        return List.copyOf(incompatibilities);
    }

    /**
     * Returns whether the reader accepts every value of a request that the writer may have stored. False if either
     * lacks the request.
     */
    public boolean canReadEveryRequestValue(String name) {
        EntitySchema.RequestSchema written = writer.findReadableRequest(name);
        EntitySchema.RequestSchema read = reader.findReadableRequest(name);
        if (written == null || read == null) {
            return false;
        }
        incompatibilities.clear();
        visitedTypePairs.clear();
        hasUnreadComponent = false;
        compareComponents(new Location("the request " + name, ""), written.components(), read.components());
        return incompatibilities.isEmpty() && !hasUnreadComponent;
    }

    /**
     * Returns whether the reader can decode every reply to a request that the writer may have stored. True if either
     * lacks the request.
     */
    public boolean canReadEveryReplyValue(String name) {
        EntitySchema.RequestSchema written = writer.findReadableRequest(name);
        EntitySchema.RequestSchema read = reader.findReadableRequest(name);
        incompatibilities.clear();
        visitedTypePairs.clear();
        if (written != null && read != null) {
            compareTypes(new Location("the reply to " + name, ""), written.reply(), read.reply());
        }
        return incompatibilities.isEmpty();
    }

    private interface RequestComparator {
        void compare(String name, EntitySchema.RequestSchema written, EntitySchema.RequestSchema read);
    }

    private void forEachCommonRequest(RequestComparator comparator) {
        incompatibilities.clear();
        visitedTypePairs.clear();
        for (String name : writer.readableRequestNames()) {
            EntitySchema.RequestSchema written = writer.findReadableRequest(name);
            EntitySchema.RequestSchema read = reader.findReadableRequest(name);
            if (written != null && read != null && !PLAN_COPIES.contains(name)) {
                comparator.compare(name, written, read);
            }
        }
    }

    private void compareState(String name, SchemaType type) {
        SchemaType readType = reader.states().get(name);
        if (readType != null) {
            compareTypes(new Location("the state", newVersionRemedy(reader.typeName(), "upcastState")), type, readType);
        } else if (!reader.canReadLegacyState(name)) {
            report(
                    Severity.ALL_VALUES,
                    "the state is stored as " + type + ", and cannot be read",
                    "declare upcastState(...) for it");
        }
    }

    private static String newVersionRemedy(String name, String upcastMethodName) {
        return NEW_VERSION_REMEDY.formatted(
                EntitySchema.stripVersion(name), upcastMethodName, upcastMethodName.replace("up", "down"));
    }

    /** Describes where a value occurs, and the remedy to suggest if it cannot be read. */
    private record Location(String description, String remedy) {
        Location component(String name) {
            return new Location("component " + name + " of " + description, remedy);
        }
    }

    private void compareComponents(Location location, Map<String, SchemaType> written, Map<String, SchemaType> read) {
        read.forEach((name, type) -> {
            SchemaType source = written.get(name);
            if (type.isRequired() && (source == null || source.isNullable())) {
                report(
                        source == null ? Severity.ALL_VALUES : Severity.SOME_VALUES,
                        location.component(name).description()
                                + (source == null ? " is not written" : " may be written as null")
                                + ", and is read as a non-null property without a default",
                        "give it a default, or make it nullable");
            }
        });
        written.forEach((name, type) -> {
            SchemaType readType = read.get(name);
            if (readType != null) {
                compareTypes(location.component(name), type, readType);
            } else {
                hasUnreadComponent = true;
                findRenameCandidate(written, type, read)
                        .ifPresent(candidate -> report(
                                Severity.SOME_VALUES,
                                "component " + name + " of " + location.description() + " is not read, and " + candidate
                                        + " is new",
                                "if it was renamed, write @Wire(\"" + name + "\") before " + candidate
                                        + "; if not, write @Wire(\"" + candidate + "\") there"));
            }
        });
    }

    /**
     * Finds a name that only the reader has and that has the same type, and so may be the old entry under a new name.
     */
    private <T> Optional<String> findRenameCandidate(Map<String, T> written, T writtenType, Map<String, T> read) {
        return read.entrySet().stream()
                .filter(component -> !written.containsKey(component.getKey()))
                .filter(component -> !isExplicitName.test(component.getKey()))
                .filter(component -> component.getValue().equals(writtenType))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private void compareTypes(Location location, SchemaType written, SchemaType read) {
        if (written.isByteArray() && read.isByteArray()) {
            return;
        }
        if (writer.isScalar(written) && reader.isScalar(read)) {
            ScalarTypes.conversionLoss(written.name(), read.name())
                    .ifPresent(severity -> reportTypeChange(location, severity, written, read));
        } else if (written.isSequence() && read.isSequence()) {
            compareTypes(location, written.arguments().get(0), read.arguments().get(0));
        } else if (written.isMap() && read.isMap()) {
            compareTypes(location, written.arguments().get(0), read.arguments().get(0));
            compareTypes(location, written.arguments().get(1), read.arguments().get(1));
        } else if (visitedTypePairs.add(location.remedy() + written + " " + read)) {
            compareNamedTypes(location, written, read);
        }
    }

    private void compareNamedTypes(Location location, SchemaType written, SchemaType read) {
        Map<String, SchemaType> from = writer.recordComponents(written.name());
        Map<String, SchemaType> to = reader.recordComponents(read.name());
        SortedSet<String> fromNames = constantsOrSubtypes(writer, written);
        SortedSet<String> toNames = constantsOrSubtypes(reader, read);
        if (from != null && to != null) {
            compareComponents(
                    new Location(written.name() + " in " + location.description(), location.remedy()), from, to);
        } else if (fromNames != null && toNames != null) {
            SortedSet<String> removed = new TreeSet<>(fromNames);
            removed.removeAll(toNames);
            if (!removed.isEmpty()) {
                report(
                        Severity.SOME_VALUES,
                        String.join(", ", removed) + " of " + written + ", which " + location.description()
                                + " may have, cannot be read",
                        "keep it, or " + location.remedy());
            }
            compareSubtypes(location, written, read, toNames);
        } else if (writer.enumConstants(written.name()) == null || !read.name().equals("String")) {
            boolean isKnown =
                    from != null || fromNames != null || writer.isScalar(written) || hasTypeArguments(written);
            boolean isReadable = to != null || toNames != null || reader.isScalar(read) || hasTypeArguments(read);
            if (isKnown && isReadable) {
                reportTypeChange(location, Severity.ALL_VALUES, written, read);
            }
        }
    }

    private void compareSubtypes(
            Location location, SchemaType written, SchemaType read, SortedSet<String> readableSubtypes) {
        SortedSet<String> writtenSubtypes = writer.sealedSubtypes(written.name());
        if (writtenSubtypes == null || reader.sealedSubtypes(read.name()) == null) {
            return;
        }
        for (String subtype : writtenSubtypes) {
            if (readableSubtypes.contains(subtype)) {
                compareTypes(location, new SchemaType(subtype, List.of()), new SchemaType(subtype, List.of()));
            }
        }
    }

    private static boolean hasTypeArguments(SchemaType type) {
        return !type.arguments().isEmpty();
    }

    private static @Nullable SortedSet<String> constantsOrSubtypes(EntitySchema schema, SchemaType type) {
        SortedSet<String> constants = schema.enumConstants(type.name());
        return constants == null ? schema.sealedSubtypes(type.name()) : constants;
    }

    private void reportTypeChange(Location location, Severity severity, SchemaType written, SchemaType read) {
        String loss = severity == Severity.ALL_VALUES ? "" : ", which cannot hold every value";
        report(
                severity,
                location.description() + " is written as " + written + " and read as " + read + loss,
                location.remedy());
    }

    private void report(Severity severity, String description, String remedy) {
        incompatibilities.add(new Incompatibility(severity, description, remedy));
    }
}
