package dev.muster.entityapi.schema;

import dev.muster.entityapi.schema.Incompatibility.Severity;
import dev.muster.membership.wire.Pure;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Compares two releases' schemas of one entity type, and finds what the reader cannot read of the data that the writer
 * produces. Not thread safe.
 */
@Pure
public final class SchemaComparison {
    private static final String NEW_VERSION_REMEDY =
            "keep the old record under another class name with %s, give the new one the "
                    + "next version, convert the old one with %s(...), and convert the new one back with "
                    + "%s(...), so that it can be stored before all members run this release";

    private static final String SNAPSHOT_REMEDY =
            "give the state the next @Wire(version = ...), and convert the previous version with upcastState(...)";
    private static final String REQUEST_REMEDY = "give the new request a name of its own";

    private final EntitySchema writer;
    private final EntitySchema reader;
    private final Predicate<String> isExplicitName;
    private final List<DataRisk> findings = new ArrayList<>();
    private final Set<String> skippedRequests = new HashSet<>();
    private final Set<String> visitedTypePairs = new HashSet<>();

    /** The components that the records in the current value have lost or gained. */
    private final List<ComponentChange> componentChanges = new ArrayList<>();

    private final Overlap overlap = new Overlap(new TreeSet<>(), new TreeSet<>(), new TreeSet<>());
    /** The keys of the reader's types in which a component that it lacks makes a reply fail. */
    private Set<String> writableTypes = Set.of();

    private final Set<UnreadComponent> unreadInWritableTypes = new TreeSet<>();

    /** Selects the types of a schema that the current value can contain. */
    private UnaryOperator<EntitySchema> typesInValue = UnaryOperator.identity();

    /** Whether the current value is a snapshot that no upcast converts, and whose events may be deleted. */
    private boolean isSnapshot;

    /** Whether the compared types are part of an element that is read into a set. */
    private boolean isInSet;

    /**
     * Whether the reader lacks a written component. That is harmless in an event, but makes the reader reject a
     * request.
     */
    private boolean hasUnreadComponent;

    /** The name of the stored value that is being compared; null for a value that is only sent. */
    private @Nullable String storedName;

    /** The most severe kind that is reported. */
    private DataRisk.Kind maxKind = DataRisk.Kind.EXCLUSIVE;

    /**
     * Creates a comparison.
     *
     * @param isExplicitName tests whether a new request, or a new component of a request or reply, has an explicit wire
     *     name, in which case it is not reported as a probable rename
     */
    public SchemaComparison(EntitySchema writer, EntitySchema reader, Predicate<String> isExplicitName) {
        boolean isExact = writer.isExact() && reader.isExact();
        this.writer = isExact ? writer.asExactAsKnown() : writer;
        this.reader = isExact ? reader.asExactAsKnown() : reader;
        this.isExplicitName = isExplicitName;
    }

    /** Leaves requests out of {@link #compareRequests} and {@link #compareReplies}, and returns this comparison. */
    public SchemaComparison skipRequests(Set<String> names) {
        skippedRequests.addAll(names);
        return this;
    }

    /**
     * Returns the stored events and states that the reader would lose. The state of an event-sourced entity is ignored,
     * because it is recomputed from the events.
     */
    public List<Incompatibility> compareStoredData() {
        collectRisks();
        return likelyIncompatibilities();
    }

    /** Returns the details behind {@link #compareStoredData}, and also the unlikely risks. */
    public static List<DataRisk> findRisks(EntitySchema writer, EntitySchema reader) {
        SchemaComparison comparison = new SchemaComparison(writer, reader, name -> false);
        comparison.collectRisks();
        return List.copyOf(comparison.findings);
    }

    /**
     * The components in the writer's events or state that the reader's records lack.
     *
     * @param nullable those of them that are neither primitives nor collections
     * @param certain those of them that no confusion of two types with one name can explain
     */
    public record Overlap(
            SortedSet<UnreadComponent> unread,
            SortedSet<UnreadComponent> nullable,
            SortedSet<UnreadComponent> certain) {}

    public static Overlap findOverlap(EntitySchema writer, EntitySchema reader) {
        SchemaComparison comparison = new SchemaComparison(writer, reader, name -> false);
        comparison.collectRisks();
        return comparison.overlap;
    }

    static Overlap findOverlapInReplies(EntitySchema writer, EntitySchema reader) {
        SchemaComparison comparison = new SchemaComparison(writer, reader, name -> true);
        writer.readableRequestNames().forEach(comparison::findRisksInReply);
        return comparison.overlap;
    }

    /** Describes each stored component that the reader has removed without declaring it as dropped. */
    public static List<String> findUndeclaredRemovals(
            EntitySchema writer, EntitySchema reader, Collection<Waiver> waivers) {
        return findOverlap(writer, reader).certain().stream()
                .filter(component -> !reader.declaresDropOf(component))
                .filter(component -> waivers.stream().noneMatch(waiver -> waiver.covers(component, Waiver.ANY)))
                .map(component -> reader.typeName() + ": the stored component " + component.name() + " of "
                        + component.recordName() + " is not read; if it was renamed, write @Wire(\"" + component.name()
                        + "\") before its successor; if this is a fix of an earlier release, add the"
                        + " component; to give up its values, " + component.dropRemedy())
                .distinct()
                .toList();
    }

    /** Returns the unread components of all values that this comparison has covered. */
    public Overlap overlap() {
        return overlap;
    }

    /**
     * Returns the risks in the snapshots of an event-sourced type. They apply only to entities whose events have been
     * deleted, because any other can compute its state again.
     */
    public List<DataRisk> findRisksInSnapshots() {
        findings.clear();
        if (writer.isEventSourced()
                && reader.isEventSourced()
                && !writer.lines().equals(reader.lines())) {
            compareVersions(
                    writer.states(),
                    writer.legacyStates(),
                    reader.states().keySet(),
                    UnaryOperator.identity(),
                    (name, type) -> {
                        isSnapshot = reader.states().containsKey(name);
                        if (isSnapshot && writer.states().containsKey(name) && !writer.hasSameApplyVersion(reader)) {
                            report(
                                    Severity.ALL_VALUES,
                                    "the state was computed with another applyVersion",
                                    SNAPSHOT_REMEDY);
                        }
                        compareState(name, type);
                        isSnapshot = false;
                    });
        }
        overlap.unread().stream()
                .filter(component -> !reader.declaresDropOf(component))
                .forEach(component -> report(
                        Severity.SOME_VALUES,
                        "component " + component.name() + " of " + component.recordName() + " in the state is not read",
                        "to give up its values, " + component.dropRemedy()));
        return List.copyOf(findings);
    }

    /** Returns the risks in the stored values of a request; empty if either release lacks the request. */
    public List<DataRisk> findRisksInRequest(String name) {
        return findRisksInPendingValue(
                name,
                (written, read) -> compareComponents(
                        new Location("the request " + name, REQUEST_REMEDY),
                        EntitySchema.stripVersion(name),
                        written.components(),
                        read.components()));
    }

    /** Returns the risks in the stored replies to a request; empty if either release lacks the request. */
    public List<DataRisk> findRisksInReply(String name) {
        return findRisksInPendingValue(
                name,
                (written, read) -> compareTypes(
                        new Location("the reply to " + name, REQUEST_REMEDY), written.reply(), read.reply()));
    }

    private List<DataRisk> findRisksInPendingValue(
            String name, BiConsumer<EntitySchema.RequestSchema, EntitySchema.RequestSchema> compare) {
        EntitySchema.RequestSchema written = writer.findReadableRequest(name);
        EntitySchema.RequestSchema read = reader.findReadableRequest(name);
        findings.clear();
        if (written != null && read != null) {
            compareStoredValue(name, UnaryOperator.identity(), () -> compare.accept(written, read));
        }
        return List.copyOf(findings);
    }

    private List<Incompatibility> likelyIncompatibilities() {
        return findings.stream()
                .filter(risk -> risk.kind() != DataRisk.Kind.UNLIKELY)
                .map(DataRisk::incompatibility)
                .toList();
    }

    private void compareStoredValue(String name, UnaryOperator<EntitySchema> types, Runnable comparison) {
        storedName = name;
        typesInValue = types;
        hasUnreadComponent = false;
        visitedTypePairs.clear();
        componentChanges.clear();
        comparison.run();
        reportMoves();
        storedName = null;
    }

    private void collectRisks() {
        findings.clear();
        if (writer.isPersistent() && (!reader.isPersistent() || writer.isEventSourced() != reader.isEventSourced())) {
            report(
                    DataRisk.Kind.EXCLUSIVE,
                    Severity.ALL_VALUES,
                    "its entities are stored by their " + (writer.isEventSourced() ? "events" : "state")
                            + ", which this release would not read",
                    "give the new class another name, and have it request the data that it needs "
                            + "from the old entity type");
            return;
        }
        if (writer.isEventSourced()) {
            compareVersions(
                    writer.events(),
                    writer.legacyEvents(),
                    reader.events().keySet(),
                    EntitySchema::storedTypes,
                    this::compareEvent);
        } else {
            compareVersions(
                    writer.states(),
                    writer.legacyStates(),
                    reader.states().keySet(),
                    EntitySchema::storedTypes,
                    this::compareState);
        }
    }

    /** A legacy version is stored only by a downcast, unless it is the reader's current one. */
    private <T> void compareVersions(
            Map<String, T> current,
            Map<String, T> legacy,
            Set<String> currentInReader,
            UnaryOperator<EntitySchema> types,
            BiConsumer<String, T> compare) {
        BiConsumer<String, T> compareStored =
                (name, form) -> compareStoredValue(name, types, () -> compare.accept(name, form));
        current.forEach(compareStored);
        legacy.forEach((name, form) -> {
            maxKind = currentInReader.contains(name) ? DataRisk.Kind.EXCLUSIVE : DataRisk.Kind.UNLIKELY;
            compareStored.accept(name, form);
        });
        maxKind = DataRisk.Kind.EXCLUSIVE;
    }

    private void compareEvent(String name, Map<String, SchemaType> components) {
        Map<String, SchemaType> readable = reader.findReadableEvent(name);
        String baseName = EntitySchema.stripVersion(name);
        if (readable != null) {
            compareComponents(
                    new Location("the event " + name, newVersionRemedy(name, "upcast")),
                    baseName,
                    components,
                    readable);
            return;
        }
        boolean hasOtherVersion = reader.events().keySet().stream()
                .map(EntitySchema::stripVersion)
                .anyMatch(baseName::equals);
        report(
                Severity.ALL_VALUES,
                "the event " + name + " is stored, and cannot be read",
                hasOtherVersion
                        ? "this release has only an earlier version of it, so add its record with "
                                + annotationFor(name) + ", and convert it with upcast(...)"
                        : "if its record was renamed, write " + annotationFor(name)
                                + " on the new one; otherwise keep the record, and convert it with upcast(...)");
    }

    private static String annotationFor(String name) {
        String baseName = EntitySchema.stripVersion(name);
        return baseName.equals(name)
                ? "@Wire(\"" + name + "\")"
                : "@Wire(value = \"" + baseName + "\", version = " + name.substring(baseName.length() + 1) + ")";
    }

    /**
     * Returns the writer's requests that the reader cannot read. Requests that the reader does not have at all are
     * ignored, unless they have probably been renamed.
     */
    public List<Incompatibility> compareRequests() {
        forEachCommonRequest((name, written, read) -> compareComponents(
                new Location("the request " + name, REQUEST_REMEDY),
                EntitySchema.stripVersion(name),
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
        return likelyIncompatibilities();
    }

    /** Returns the writer's replies that the reader cannot read, for the requests that both have. */
    public List<Incompatibility> compareReplies() {
        forEachCommonRequest((name, written, read) ->
                compareTypes(new Location("the reply to " + name, REQUEST_REMEDY), written.reply(), read.reply()));
        return likelyIncompatibilities();
    }

    /**
     * Returns the components of replies whose values make a caller on the reader's release fail, because it could erase
     * them by sending their record back. Those that either release has declared are left out.
     *
     * @param canWriteBack tests whether the request with a name can replace stored data
     */
    public List<UnreadComponent> findUnreadInWritableReplies(Predicate<String> canWriteBack) {
        writableTypes = reader.findTypesInRequests(canWriteBack);
        compareReplies();
        return unreadInWritableTypes.stream()
                .filter(component -> !reader.declaresDropOf(component))
                .toList();
    }

    /**
     * Returns whether the reader accepts every value of a request that the writer may have stored. False if either
     * lacks the request.
     */
    public boolean canReadEveryRequestValue(String name) {
        return writer.findReadableRequest(name) != null
                && reader.findReadableRequest(name) != null
                && findRisksInRequest(name).isEmpty()
                && !hasUnreadComponent;
    }

    /**
     * Returns whether the reader can decode every reply to a request that the writer may have stored. True if either
     * lacks the request.
     */
    public boolean canReadEveryReplyValue(String name) {
        return findRisksInReply(name).isEmpty();
    }

    private interface RequestComparator {
        void compare(String name, EntitySchema.RequestSchema written, EntitySchema.RequestSchema read);
    }

    private void forEachCommonRequest(RequestComparator comparator) {
        findings.clear();
        visitedTypePairs.clear();
        for (String name : writer.readableRequestNames()) {
            EntitySchema.RequestSchema written = writer.findReadableRequest(name);
            EntitySchema.RequestSchema read = reader.findReadableRequest(name);
            if (written != null && read != null && !skippedRequests.contains(name)) {
                comparator.compare(name, written, read);
            }
        }
    }

    private void compareState(String name, SchemaType type) {
        SchemaType readType = reader.findReadableState(name);
        if (readType != null) {
            compareTypes(
                    new Location(
                            "the state",
                            writer.isEventSourced() ? SNAPSHOT_REMEDY : newVersionRemedy(name, "upcastState")),
                    type,
                    readType);
        } else {
            report(
                    Severity.ALL_VALUES,
                    "the state is stored as " + type + ", and cannot be read",
                    "declare upcastState(...) for it");
        }
    }

    private static String newVersionRemedy(String name, String upcastMethodName) {
        return NEW_VERSION_REMEDY.formatted(
                annotationFor(name), upcastMethodName, upcastMethodName.replace("up", "down"));
    }

    /** Describes where a value occurs, and the remedy to suggest if it cannot be read. */
    private record Location(String description, String remedy) {
        Location record(SchemaType type) {
            return new Location(type.name() + " in " + description, remedy);
        }

        Location component(String name) {
            return new Location("component " + name + " of " + description, remedy);
        }
    }

    private void compareComponents(
            Location location, String recordName, Map<String, SchemaType> written, Map<String, SchemaType> read) {
        noteOverlap(recordName, written, read.keySet());
        read.forEach((name, type) -> {
            SchemaType source = written.get(name);
            if (source == null) {
                noteChange(new ComponentChange(location, recordName, name, false, maxKind), read.keySet());
            }
            if (source == null && isSnapshot) {
                report(
                        Severity.ALL_VALUES,
                        location.component(name).description() + " is not stored",
                        location.remedy());
            }
            if (type.isRequired() && (source == null ? !type.isCollection() : source.isNullable())) {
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
                noteChange(new ComponentChange(location, recordName, name, true, maxKind), read.keySet());
                if (isInSet) {
                    reportMerge(
                            location,
                            location.component(name).description()
                                    + " is not read, so the elements of a set that differ only in it become one");
                }
                read.forEach((gained, gainedType) -> {
                    ComponentReplacement replacement = new ComponentReplacement(recordName, name, recordName, gained);
                    boolean mayBeRename =
                            storedName != null || (gainedType.equals(type) && !isExplicitName.test(gained));
                    if (!written.containsKey(gained) && mayBeRename && !reader.declares(replacement, read.keySet())) {
                        reportReplacement(location, replacement);
                    }
                });
            }
        });
    }

    private void noteOverlap(String recordName, Map<String, SchemaType> written, Set<String> read) {
        written.forEach((name, type) -> {
            if (storedName != null && !read.contains(name)) {
                UnreadComponent component = new UnreadComponent(storedName, recordName, name);
                overlap.unread().add(component);
                if (maxKind != DataRisk.Kind.UNLIKELY) {
                    overlap.certain().add(component);
                }
                if (!ScalarTypes.isPrimitive(type.name()) && !type.isCollection()) {
                    overlap.nullable().add(component);
                }
            }
        });
    }

    /** A component that a record has lost or gained. */
    private record ComponentChange(
            Location location, String recordName, String name, boolean isLost, DataRisk.Kind maxKind) {}

    /** Notes a change as one end of a possible move, unless the record declares it. */
    private void noteChange(ComponentChange change, Set<String> components) {
        if (!reader.declares(moveBetween(change, change), components)) {
            componentChanges.add(change);
        }
    }

    private static ComponentReplacement moveBetween(ComponentChange from, ComponentChange to) {
        return new ComponentReplacement(from.recordName(), from.name(), to.recordName(), to.name());
    }

    /** Reports each component that one record of the current value has lost and another has gained. */
    private void reportMoves() {
        for (ComponentChange from : componentChanges) {
            for (ComponentChange to : componentChanges) {
                if (from.isLost() && !to.isLost() && from.name().equals(to.name())) {
                    add(
                            Collections.min(List.of(from.maxKind(), to.maxKind())),
                            new Incompatibility(
                                    Severity.SOME_VALUES,
                                    from.location().component(from.name()).description() + " is not read, and "
                                            + to.name() + " is new in " + to.recordName(),
                                    "to ignore its values, write @Wire(dropped = \"" + from.name() + "\") on "
                                            + from.recordName() + "; if it was moved, "
                                            + from.location().remedy()),
                            moveBetween(from, to),
                            null);
                }
            }
        }
    }

    /** Reports that distinct elements may be read as equal ones, which only the stored values can show. */
    private void reportMerge(Location location, String description) {
        if (storedName != null) {
            report(DataRisk.Kind.UNLIKELY, Severity.SOME_VALUES, description, location.remedy());
        }
    }

    private void reportReplacement(Location location, ComponentReplacement replacement) {
        String lost = replacement.lost();
        add(
                DataRisk.Kind.EXCLUSIVE,
                new Incompatibility(
                        Severity.SOME_VALUES,
                        location.component(lost).description() + " is not read, and " + replacement.gained()
                                + " is new",
                        "if it was renamed, write @Wire(\"" + lost + "\") before " + replacement.gained()
                                + "; to ignore its values, write @Wire(dropped = \"" + lost + "\") on "
                                + replacement.recordName()),
                replacement,
                null);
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
            if (storedName != null && ScalarTypes.lacksSpecialValue(written.name(), read.name())) {
                compareAsUnlikely(() -> reportTypeChange(location, Severity.NUMERIC_NARROWING, written, read));
            }
            if (written.name().equals("UUID") && read.name().equals("String")) {
                reportTypeChange(location, Severity.ALL_VALUES, written, read); // A UUID is encoded as 16 bytes.
            }
        } else if (written.isCharArray() && read.isSequence() && !read.isCharArray()) {
            reportTypeChange(location, Severity.ALL_VALUES, written, read); // A char[] is encoded as text.
        } else if (written.isSequence() && read.isSequence()) {
            if (read.isSet() && (!written.isSet() || (read.isSortedSet() && !written.isSortedSet()))) {
                reportMerge(
                        location,
                        location.description() + " is written as " + written + " and read as " + read
                                + ", which drops duplicates");
            }
            boolean wasInSet = isInSet;
            isInSet |= storedName != null && read.isSet();
            compareTypes(location, written.arguments().get(0), read.arguments().get(0));
            isInSet = wasInSet;
        } else if (written.isMap() && read.isMap()) {
            if (!read.arguments().get(0).name().equals("String")) { // Every key is encoded as text.
                compareTypes(
                        location, written.arguments().get(0), read.arguments().get(0));
            }
            compareTypes(location, written.arguments().get(1), read.arguments().get(1));
        } else if (visitedTypePairs.add(
                maxKind + location.remedy() + written + written.key() + " " + read + read.key() + isInSet)) {
            if (storedName != null && (writer.isAmbiguous(written.name()) || reader.isAmbiguous(read.name()))) {
                compareAmbiguousTypes(location, written, read);
            } else {
                compareNamedTypes(location, written, read);
            }
        }
    }

    private void compareAmbiguousTypes(Location location, SchemaType written, SchemaType read) {
        if (!haveSameShape(written, read)) {
            reportTypeChange(location, Severity.ALL_VALUES, written, read);
            return;
        }
        compareVariants(EntitySchema::recordVariants, written, read, (from, to) -> {
            Runnable comparison = () -> compareComponents(location.record(written), read.name(), from, to);
            if (mayDifferByTypeArguments(read, from, to)) {
                compareAsUnlikely(comparison);
            } else {
                comparison.run();
            }
        });
        compareVariants(
                EntitySchema::choiceVariants,
                written,
                read,
                (from, to) -> compareChoices(location, written, read, from, to));
    }

    /**
     * The lines of 439c92586 do not show which description of an ambiguous name applies where. Each one that the reader
     * stores is compared with itself if the writer has it, and otherwise with its closest likely predecessor. Any other
     * pair of a changed description is an unlikely risk, which the decoder settles with the stored values.
     */
    private <T> void compareVariants(
            BiFunction<EntitySchema, String, List<T>> variants,
            SchemaType written,
            SchemaType read,
            BiConsumer<T, T> compare) {
        List<T> sources =
                variants.apply(reader.knowsStoredTypes() ? typesInValue.apply(writer) : writer, written.name());
        List<T> targets = variants.apply(typesInValue.apply(reader), read.name());
        List<T> removed = new ArrayList<>(sources);
        removed.removeAll(variants.apply(reader, read.name()));
        // The only description that can apply here must have replaced one, even if that is still in use elsewhere.
        List<T> predecessors = removed.isEmpty() && targets.size() == 1 ? sources : removed;
        for (T target : targets) {
            boolean isUnchanged = sources.contains(target);
            if (isUnchanged) {
                compare.accept(target, target);
            } else if (!predecessors.isEmpty()) {
                compare.accept(
                        Collections.min(
                                predecessors,
                                Comparator.comparingInt(source -> countFindings(() -> compare.accept(source, target)))),
                        target);
            }
            List<T> suspects = isUnchanged || !removed.isEmpty() ? removed : sources;
            compareAsUnlikely(() -> suspects.forEach(source -> compare.accept(source, target)));
        }
    }

    /** The protocol lines omit type arguments, so two descriptions of a generic record may be unrelated uses of it. */
    private boolean mayDifferByTypeArguments(
            SchemaType read, Map<String, SchemaType> from, Map<String, SchemaType> to) {
        return !from.equals(to)
                && from.keySet().equals(to.keySet())
                && typesInValue.apply(reader).recordVariants(read.name()).stream()
                        .anyMatch(other -> !other.equals(to) && other.keySet().equals(to.keySet()));
    }

    /** Returns whether both types are records, both are choices, or an enum is read as text. */
    private boolean haveSameShape(SchemaType written, SchemaType read) {
        boolean areRecords = !writer.recordVariants(written.name()).isEmpty()
                && !reader.recordVariants(read.name()).isEmpty();
        boolean readsChoice = !reader.choiceVariants(read.name()).isEmpty()
                || (read.name().equals("String") && !writer.isSealed(written.name()));
        return areRecords
                || (readsChoice && !writer.choiceVariants(written.name()).isEmpty());
    }

    private void compareAsUnlikely(Runnable comparison) {
        DataRisk.Kind outer = maxKind;
        maxKind = DataRisk.Kind.UNLIKELY;
        comparison.run();
        maxKind = outer;
    }

    /** Runs a comparison on trial, and discards its findings. */
    private int countFindings(Runnable comparison) {
        int before = findings.size();
        int changesBefore = componentChanges.size();
        Set<String> visited = Set.copyOf(visitedTypePairs);
        Set<UnreadComponent> certain = Set.copyOf(overlap.certain());
        comparison.run();
        int count = findings.size() - before;
        findings.subList(before, findings.size()).clear();
        componentChanges.subList(changesBefore, componentChanges.size()).clear();
        visitedTypePairs.retainAll(visited);
        overlap.certain().retainAll(certain);
        return count;
    }

    private void compareNamedTypes(Location location, SchemaType written, SchemaType read) {
        Map<String, SchemaType> from = writer.recordComponents(written.key());
        Map<String, SchemaType> to = reader.recordComponents(read.key());
        SortedSet<String> fromNames = constantsOrSubtypes(writer, written);
        SortedSet<String> toNames = constantsOrSubtypes(reader, read);
        if (from != null && to != null) {
            if (writableTypes.contains(read.key())) {
                from.keySet().stream()
                        .filter(name -> !to.containsKey(name) && !writer.declaresAdditionOf(written.name(), name))
                        .forEach(name -> unreadInWritableTypes.add(new UnreadComponent("", read.name(), name)));
            }
            compareComponents(location.record(written), read.name(), from, to);
        } else if (fromNames != null && toNames != null) {
            compareChoices(location, written, read, fromNames, toNames);
        } else if (writer.enumConstants(written.key()) == null || !read.name().equals("String")) {
            boolean isKnown =
                    from != null || fromNames != null || writer.isScalar(written) || hasTypeArguments(written);
            boolean isReadable = to != null || toNames != null || reader.isScalar(read) || hasTypeArguments(read);
            if (isKnown && isReadable) {
                reportTypeChange(location, Severity.ALL_VALUES, written, read);
            }
        }
    }

    private void compareChoices(
            Location location,
            SchemaType written,
            SchemaType read,
            SortedSet<String> fromNames,
            SortedSet<String> toNames) {
        SortedSet<String> removed = new TreeSet<>(fromNames);
        removed.removeAll(toNames);
        if (!removed.isEmpty()) {
            report(
                    Severity.SOME_VALUES,
                    String.join(", ", removed) + " of " + written + ", which " + location.description()
                            + " may have, cannot be read",
                    "keep it, or " + location.remedy());
        }
        if (!writer.isSealed(written.key()) || !reader.isSealed(read.key())) {
            return;
        }
        for (String subtype : fromNames) {
            if (toNames.contains(subtype)) {
                compareTypes(location, writer.subtypeOf(written, subtype), reader.subtypeOf(read, subtype));
            }
        }
    }

    private static boolean hasTypeArguments(SchemaType type) {
        return !type.arguments().isEmpty();
    }

    private static @Nullable SortedSet<String> constantsOrSubtypes(EntitySchema schema, SchemaType type) {
        SortedSet<String> constants = schema.enumConstants(type.key());
        return constants == null ? schema.sealedSubtypes(type.key()) : constants;
    }

    private void reportTypeChange(Location location, Severity severity, SchemaType written, SchemaType read) {
        String loss = severity == Severity.ALL_VALUES ? "" : ", which cannot hold every value";
        add(
                severity == Severity.NUMERIC_NARROWING ? DataRisk.Kind.AVOIDABLE : DataRisk.Kind.EXCLUSIVE,
                new Incompatibility(
                        severity,
                        location.description() + " is written as " + written + " and read as " + read + loss,
                        location.remedy()),
                null,
                read.toString());
    }

    private void report(Severity severity, String description, String remedy) {
        report(DataRisk.Kind.AVOIDABLE, severity, description, remedy);
    }

    private void report(DataRisk.Kind kind, Severity severity, String description, String remedy) {
        add(kind, new Incompatibility(severity, description, remedy), null, null);
    }

    private void add(
            DataRisk.Kind kind,
            Incompatibility incompatibility,
            @Nullable ComponentReplacement replacement,
            @Nullable String changedType) {
        findings.add(new DataRisk(
                reader.typeName(),
                writer.isEventSourced(),
                Objects.requireNonNullElse(storedName, ""),
                kind.compareTo(maxKind) > 0 ? maxKind : kind,
                incompatibility,
                replacement,
                changedType));
    }
}
