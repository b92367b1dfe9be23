package dev.muster.sharding.cluster.release;

import dev.muster.entityapi.protocol.OtherRelease;
import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.entityapi.schema.ComponentHistory;
import dev.muster.entityapi.schema.DataRisk;
import dev.muster.entityapi.schema.EntitySchema;
import dev.muster.entityapi.schema.ProtobufSchema;
import dev.muster.entityapi.schema.SchemaComparison;
import dev.muster.entityapi.schema.UnreadComponent;
import dev.muster.entityapi.schema.Waiver;
import dev.muster.membership.wire.Pure;
import dev.muster.workflows.runner.WorkflowType;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * The record, kept in the store, of the schemas in which entities are stored. The release that the contract describes
 * must be able to read everything that is written. Immutable.
 *
 * <p>A node reads the contract before it joins, and a release that would lose stored data is rejected. A release with
 * different schemas writes only what the contract's release can read, until all members run the new release. The
 * contract is then <em>{@linkplain #settleTo settled}</em>, which means that the new release becomes the contract's
 * release.
 *
 * @param types the schemas, by entity type name
 * @param steps the step names, by workflow name; used only for a warning
 * @param absentTypes the types that the contract's release does not host, because a newer release is introducing them
 *     or because they were dropped
 * @param joinedReleases the protocol lines of the other releases that have joined since the contract was settled, by
 *     protocol hash. Members check the requests that they store against these.
 * @param waivers by entity type name
 * @param protobufLines the {@link ProtobufSchema} of all releases that have joined. Those of the contract's release are
 *     repeated after {@code =}, and {@code ^} starts the checksum of each release that has been the contract's
 */
@Pure
public record ReleaseContract(
        SortedMap<String, TypeContract> types,
        SortedMap<String, WorkflowStepHistory> steps,
        SortedSet<String> absentTypes,
        SortedMap<String, List<String>> joinedReleases,
        SortedMap<String, List<Waiver>> waivers,
        SortedSet<String> protobufLines) {
    /** The contract of a store that has none yet. */
    public static final ReleaseContract EMPTY = new ReleaseContract(Collections.emptySortedMap());

    /** A new type that shares this fraction of its protocol lines with a missing type has probably been renamed. */
    private static final double RENAME_SIMILARITY_THRESHOLD = 0.5;

    /** Ends the lines of a joined release, unless its version of Muster accepts undeclared replacements. */
    private static final String CHECKED_LINE = "replacements-checked";

    private static final String CURRENT_PROTOBUF = "= ";

    public ReleaseContract {
        types = Collections.unmodifiableSortedMap(new TreeMap<>(types));
        steps = Collections.unmodifiableSortedMap(new TreeMap<>(steps));
        absentTypes = Collections.unmodifiableSortedSet(new TreeSet<>(absentTypes));
        joinedReleases = Collections.unmodifiableSortedMap(new TreeMap<>(joinedReleases));
        waivers = Collections.unmodifiableSortedMap(new TreeMap<>(waivers));
        protobufLines = Collections.unmodifiableSortedSet(new TreeSet<>(protobufLines));
    }

    /** Creates a contract without steps, absent types, joined releases or waivers. */
    public ReleaseContract(SortedMap<String, TypeContract> types) {
        this(
                types,
                Collections.emptySortedMap(),
                Collections.emptySortedSet(),
                Collections.emptySortedMap(),
                Collections.emptySortedMap(),
                Collections.emptySortedSet());
    }

    /**
     * The part of the contract for one entity type.
     *
     * @param currentLines the protocol lines of the schema that must be able to read new writes
     * @param legacyLines for each earlier schema, the lines that describe its stored data, which may still be in the
     *     store
     * @param abortedLines the same for each release that joined, but never became the contract's release
     * @param hasOtherRelease whether a release with a different schema has joined since the contract was settled
     * @param releases the application's releases in the order in which they first became the contract's, each as its
     *     checksum and that of this type
     * @param newerComponents the names of the stored components that the contract's release lacks and must keep
     * @param marks the {@linkplain EntitySchema#namesakeMarks marks} of the current lines and that of {@link PlanOptionality},
     *     as far as they are known
     */
    public record TypeContract(
            List<String> currentLines,
            List<List<String>> legacyLines,
            List<List<String>> abortedLines,
            boolean hasOtherRelease,
            SortedSet<String> newerComponents,
            List<String> releases,
            List<String> marks) {
        private static final int MAX_RELEASES = 100;

        public TypeContract {
            currentLines = List.copyOf(currentLines);
            legacyLines = List.copyOf(legacyLines);
            abortedLines = List.copyOf(abortedLines);
            releases = List.copyOf(releases);
            marks = List.copyOf(marks);
            newerComponents = Collections.unmodifiableSortedSet(new TreeSet<>(newerComponents));
        }

        TypeContract(List<String> lines) {
            this(lines, List.of());
        }

        TypeContract(List<String> lines, List<String> marks) {
            this(lines, List.of(), List.of(), false, new TreeSet<>(), List.of(), marks);
        }

        TypeContract withAborted(List<String> stored) {
            if (stored.equals(storedLines(currentLines))
                    || legacyLines.contains(stored)
                    || abortedLines.contains(stored)) {
                return this;
            }
            List<List<String>> all = new ArrayList<>(abortedLines);
            all.add(stored);
            return new TypeContract(currentLines, legacyLines, all, hasOtherRelease, newerComponents, releases, marks);
        }

        TypeContract withOtherRelease() {
            return new TypeContract(currentLines, legacyLines, abortedLines, true, newerComponents, releases, marks);
        }

        /** Notes a release of the application in which the type has its current schema. */
        TypeContract withRelease(String checksum, TypeProtocol protocol) {
            List<String> all =
                    new ArrayList<>(releases.subList(Math.max(0, releases.size() + 1 - MAX_RELEASES), releases.size()));
            all.add(checksum + ":" + checksumOf(currentLines));
            return new TypeContract(
                    currentLines,
                    legacyLines,
                    abortedLines,
                    hasOtherRelease,
                    newerComponents,
                    indexOf(checksum + ":.*") >= 0 ? releases : all,
                    Stream.concat(protocol.schema().namesakeMarks().stream(), PlanOptionality.markOf(protocol).stream())
                            .toList());
        }

        /** Forgets the place of a release that reads newer components again, so that it becomes the latest. */
        TypeContract withoutReturned(String checksum, Set<String> stillNewer) {
            List<String> others = releases.stream()
                    .filter(release -> !release.startsWith(checksum + ":"))
                    .toList();
            return stillNewer.containsAll(newerComponents)
                    ? this
                    : new TypeContract(
                            currentLines, legacyLines, abortedLines, hasOtherRelease, newerComponents, others, marks);
        }

        /** Returns whether a release of the application has served before the latest one with the current schema. */
        boolean isRollbackTo(String checksum) {
            int index = indexOf(checksum + ":.*");
            return index >= 0 && index < indexOf(".*:" + checksumOf(currentLines));
        }

        private int indexOf(String pattern) {
            return IntStream.range(0, releases.size())
                    .filter(index -> releases.get(index).matches(pattern))
                    .max()
                    .orElse(-1);
        }

        /** Returns the entry that replaces this one once all members have the given protocol lines. */
        TypeContract settleTo(List<String> lines, SortedSet<String> newer) {
            if (currentLines.equals(lines)) {
                return new TypeContract(currentLines, legacyLines, abortedLines, false, newer, releases, List.of());
            }
            List<String> stored = storedLines(currentLines);
            List<List<String>> all = new ArrayList<>(legacyLines);
            if (!stored.equals(storedLines(lines)) && !all.contains(stored)) {
                all.add(stored);
            }
            return new TypeContract(lines, all, abortedLines, false, newer, releases, List.of());
        }

        private static List<String> storedLines(List<String> lines) {
            return EntitySchema.parse(lines).values().stream()
                    .flatMap(schema -> schema.storedDataLines().stream())
                    .toList();
        }
    }

    /**
     * Returns one message for each kind of data that a release with these protocols would lose if it were stored; empty
     * if the release can read everything.
     */
    public List<String> findDataLosses(Collection<TypeProtocol> protocols) {
        List<String> losses = Stream.concat(
                        findRefusedTypes(protocols).stream(),
                        findRisks(protocols).stream()
                                .filter(risk -> risk.kind() != DataRisk.Kind.UNLIKELY)
                                .map(DataRisk::toString))
                .distinct()
                .toList();
        return losses.isEmpty() ? findAmbiguousChanges(protocols) : losses; // A rename is a removal too.
    }

    /** Returns one message for each change that is refused whatever is stored, because no search could rule out a loss. */
    List<String> findRefusedTypes(Collection<TypeProtocol> protocols) {
        return protocols.stream()
                .map(protocol -> {
                    TypeContract type = types.get(protocol.name());
                    return type == null
                            ? findProbableRename(protocol, protocols)
                            : PlanOptionality.findChange(type.marks(), protocol);
                })
                .flatMap(Optional::stream)
                .toList();
    }

    /** Returns what any release may have stored that a release with these protocols would not read whole. */
    public List<DataRisk> findRisks(Collection<TypeProtocol> protocols) {
        return findRisksFrom(
                protocols,
                type -> Stream.of(type.legacyLines(), type.abortedLines(), joinedReleases.values())
                        .flatMap(Collection::stream));
    }

    /**
     * Returns one message for each component of the contract's release that a release lacks without a declaration. It may
     * be a fix of an earlier release, which looks the same as a removal. Only a rollback may lack one.
     */
    private List<String> findUndeclaredRemovals(Collection<TypeProtocol> protocols) {
        return protocols.stream()
                .filter(protocol -> !isRollback(protocol.name(), protocols))
                .flatMap(protocol -> readerSchema(protocol.name()).stream()
                        .flatMap(
                                current -> SchemaComparison.findUndeclaredRemovals(
                                        current, protocol.schema(), waiversOf(protocol.name()))
                                        .stream()))
                .toList();
    }

    /** Returns one message for each added component that stored data lacks, and that would differ on each read. */
    private List<String> findChangingDefaults(Collection<TypeProtocol> protocols) {
        return protocols.stream()
                .filter(protocol -> !isRollback(protocol.name(), protocols))
                .flatMap(protocol -> readerSchema(protocol.name()).stream()
                        .flatMap(current -> SchemaComparison.findOverlap(protocol.schema(), current).certain().stream())
                        .filter(protocol::hasChangingInitialValue)
                        .map(added -> protocol.name() + ": stored data lacks the new field " + added.name() + " of "
                                + added.recordName()
                                + ", whose initial value would differ after each restart; use a constant, set it"
                                + " where the object is created, or write a new version with an upcast"))
                .distinct()
                .toList();
    }

    /** Returns one message for each change to the stored data's types whose meaning would have to be guessed. */
    List<String> findAmbiguousChanges(Collection<TypeProtocol> protocols) {
        List<String> changes = new ArrayList<>(findUndeclaredRemovals(protocols));
        changes.addAll(findChangingDefaults(protocols));
        for (TypeProtocol protocol : protocols) {
            changes.addAll(compareProtobuf(protocol, protobufLines).conflicts());
            if (!protobufLines.contains(servedLine(protocol, protocols))) {
                compareProtobuf(protocol, currentProtobufOf(protocol)).unknownInStored().stream()
                        .filter(field -> waiversOf(protocol.name()).stream()
                                .noneMatch(waiver -> waiver.covers(field, Waiver.ANY)))
                        .forEach(field -> changes.add(describeRemovedField(protocol, field)));
            }
        }
        return changes;
    }

    static String describeRemovedField(TypeProtocol protocol, UnreadComponent field) {
        return protocol.name() + ": the stored " + field.name() + " of " + field.recordName()
                + " is not read; if this is a fix of an earlier release, add it; to give up its values, "
                + field.dropRemedy();
    }

    /** Returns the Protobuf lines of a type in the contract's release. */
    private Set<String> currentProtobufOf(TypeProtocol type) {
        return protobufLines.stream()
                .filter(line -> line.startsWith(CURRENT_PROTOBUF + type.name() + " "))
                .map(line -> line.substring(CURRENT_PROTOBUF.length()))
                .collect(Collectors.toSet());
    }

    /** Returns whether a type has the Protobuf messages of the contract's release. */
    boolean hasCurrentProtobuf(TypeProtocol type) {
        return !type.schema().isPersistent() || currentProtobufOf(type).equals(Set.copyOf(type.protobufLines()));
    }

    /** Records the Protobuf messages of a type as those of the contract's release. */
    private static void setCurrentProtobuf(Set<String> lines, TypeProtocol type, Collection<TypeProtocol> release) {
        lines.removeIf(line -> line.startsWith(CURRENT_PROTOBUF + type.name() + " "));
        type.protobufLines().forEach(line -> lines.add(CURRENT_PROTOBUF + line));
        if (!type.protobufLines().isEmpty()) {
            lines.add(servedLine(type, release));
        }
    }

    /** Returns the line by which a rollback is recognized. */
    private static String servedLine(TypeProtocol type, Collection<TypeProtocol> release) {
        return "^ " + type.name() + " " + releaseChecksum(release) + ":" + checksumOf(type.protobufLines());
    }

    public List<Waiver> waiversOf(String typeName) {
        return waivers.getOrDefault(typeName, List.of());
    }

    ReleaseContract withWaivers(String typeName, Stream<Waiver> ofType) {
        SortedMap<String, List<Waiver>> next = new TreeMap<>(waivers);
        next.put(typeName, ofType.distinct().sorted().toList());
        next.values().removeIf(List::isEmpty);
        return new ReleaseContract(types, steps, absentTypes, joinedReleases, next, protobufLines);
    }

    /** Lets a joining release decide again about each component that it has, because it may store new values there. */
    private ReleaseContract withDeclaredWaivers(Collection<TypeProtocol> protocols) {
        ReleaseContract next = this;
        for (TypeProtocol protocol : persistentOnly(protocols)) {
            Stream<Waiver> ofOthers = waiversOf(protocol.name()).stream().filter(waiver -> {
                ComponentHistory history = componentHistory(protocol);
                return Stream.concat(history.allNewer(), history.removed().stream())
                        .anyMatch(waiver::concerns);
            });
            next = next.withWaivers(
                    protocol.name(), Stream.concat(ofOthers, protocol.schema().expendableComponents().stream()));
        }
        return next;
    }

    /** Returns which of the stored components that a release lacks it has removed, and which a newer one has added. */
    public ComponentHistory componentHistory(TypeProtocol protocol) {
        EntitySchema reader = protocol.schema();
        String name = reader.typeName();
        TypeContract type = types.get(name);
        if (type == null) {
            return ComponentHistory.EMPTY;
        }
        ComponentHistory.Writers writers = new ComponentHistory.Writers(
                schemasIn(type.legacyLines().stream(), name),
                readerSchema(name).orElse(reader),
                schemasIn(type.abortedLines().stream(), name),
                joinedSchemas(name, hash -> true));
        return ComponentHistory.of(
                reader,
                writers,
                type.newerComponents(),
                compareProtobuf(protocol, protobufLines).unknown());
    }

    static ProtobufSchema.Differences compareProtobuf(TypeProtocol reader, Collection<String> writerLines) {
        return new ProtobufSchema(reader.name(), reader.protobufLines())
                .compareWith(new ProtobufSchema(reader.name(), writerLines));
    }

    /** Returns whether a release has served before the one that has given a type its current schema. */
    private boolean isRollback(String typeName, Collection<TypeProtocol> release) {
        TypeContract type = types.get(typeName);
        return type != null && type.isRollbackTo(releaseChecksum(release));
    }

    /** Returns the likely risks in what the contract's release and the given members may store from now on. */
    public List<DataRisk> findOngoingRisks(Collection<TypeProtocol> protocols, Set<String> memberHashes) {
        return findRisksFrom(
                        protocols,
                        type -> memberHashes.stream()
                                .sorted()
                                .map(hash -> joinedReleases.getOrDefault(hash, List.of())))
                .stream()
                .filter(risk -> risk.kind() != DataRisk.Kind.UNLIKELY)
                .filter(risk -> !risk.storedName().isEmpty() || !absentTypes.contains(risk.typeName()))
                .toList();
    }

    /** Returns a reason why a release cannot serve beside the contract's release or the given members. */
    public Optional<DataRisk> findExclusiveRisk(Collection<TypeProtocol> protocols, Set<String> memberHashes) {
        return findOngoingRisks(protocols, memberHashes).stream()
                .filter(risk -> risk.kind() == DataRisk.Kind.EXCLUSIVE)
                .findFirst();
    }

    /**
     * Compares a release with the contract's release and with other writers. A risk that the contract's release has too
     * is left out: it was ruled out or accepted when that release was admitted, and every later write was checked
     * against that release.
     */
    private List<DataRisk> findRisksFrom(
            Collection<TypeProtocol> protocols, Function<TypeContract, Stream<List<String>>> otherWriters) {
        Set<DataRisk> risks = new LinkedHashSet<>();
        for (TypeProtocol protocol : protocols) {
            String name = protocol.name();
            TypeContract type = types.get(name);
            if (type == null) {
                continue;
            }
            List<EntitySchema> unchecked =
                    schemasIn(joinedReleases.values().stream().filter(lines -> !lines.contains(CHECKED_LINE)), name);
            EntitySchema current = readerSchema(name).orElse(EntitySchema.empty(name));
            List<EntitySchema> writers = new ArrayList<>(List.of(current));
            writers.addAll(schemasIn(otherWriters.apply(type), name));
            for (EntitySchema writer : writers) {
                List<DataRisk> found = SchemaComparison.findRisks(writer, protocol.schema());
                if (found.isEmpty()) {
                    continue;
                }
                List<DataRisk> accepted = new ArrayList<>(SchemaComparison.findRisks(writer, current));
                unchecked.stream()
                        .flatMap(reader -> SchemaComparison.findRisks(writer, reader).stream())
                        .filter(risk -> risk.replacement() != null)
                        .forEach(accepted::add);
                found.stream()
                        .filter(risk -> accepted.stream().noneMatch(risk::isSameAs))
                        .forEach(risks::add);
            }
        }
        return List.copyOf(risks);
    }

    /** Returns the schemas of a type in the joined releases whose protocol hash matches. */
    List<EntitySchema> joinedSchemas(String typeName, Predicate<String> isMemberHash) {
        return schemasIn(
                joinedReleases.entrySet().stream()
                        .filter(release -> isMemberHash.test(release.getKey()))
                        .map(Map.Entry::getValue),
                typeName);
    }

    private static List<EntitySchema> schemasIn(Stream<List<String>> releases, String typeName) {
        String prefix = typeName + " ";
        return releases.map(lines -> EntitySchema.ofMarked(
                        typeName,
                        lines.stream().filter(line -> line.startsWith(prefix)).toList(),
                        lines))
                .filter(schema -> !schema.lines().isEmpty())
                .toList();
    }

    /**
     * Returns a warning for each workflow type that lacks a step that stored workflows may be at or may have to
     * compensate.
     */
    List<String> findMissingSteps(Collection<TypeProtocol> protocols) {
        List<String> problems = new ArrayList<>();
        for (TypeProtocol protocol : protocols) {
            List<String> missing = steps.getOrDefault(protocol.name(), WorkflowStepHistory.EMPTY)
                    .findMissingIn(protocol.steps());
            if (!missing.isEmpty()) {
                problems.add(protocol.name() + ": this release does not have the steps " + missing
                        + " of the previous release; workflows that are at one of them, or must compensate "
                        + "one, are stuck until a release restores the step or an operator skips it");
            }
        }
        return problems;
    }

    /** Returns a message if a type that is new to the contract resembles a stored type that this release lacks. */
    private Optional<String> findProbableRename(TypeProtocol protocol, Collection<TypeProtocol> all) {
        if (protocol.hasExplicitName() || !protocol.schema().isPersistent()) {
            return Optional.empty();
        }
        Set<String> known = new HashSet<>(all.stream().map(TypeProtocol::name).toList());
        return types.entrySet().stream()
                .filter(type -> !known.contains(type.getKey()))
                .filter(type -> isSimilar(
                        type.getKey(),
                        type.getValue().currentLines(),
                        protocol.name(),
                        protocol.schema().lines()))
                .map(type -> protocol.name() + " is new, and looks like " + type.getKey()
                        + ", whose stored entities would not be found; if it was renamed, write @Wire(\""
                        + type.getKey() + "\") on the class; if not, write @Wire(\"" + protocol.name() + "\") there")
                .findFirst();
    }

    private static boolean isSimilar(String name, List<String> lines, String otherName, List<String> otherLines) {
        Set<String> common = applicationLines(name, lines);
        Set<String> others = applicationLines(otherName, otherLines);
        int fewerLines = Math.min(common.size(), others.size());
        common.retainAll(others);
        return common.size() >= RENAME_SIMILARITY_THRESHOLD * fewerLines;
    }

    /** Leaves out the type's name, and the lines that Muster contributes, which make all workflows look alike. */
    private static Set<String> applicationLines(String typeName, List<String> lines) {
        return new HashSet<>(lines.stream()
                .filter(line -> !WorkflowType.isBuiltInLine(line))
                .map(line -> line.substring(typeName.length()))
                .toList());
    }

    /**
     * Returns the contract after a node with these types has joined. New types are added, and types with a different
     * schema are flagged but keep their current schema.
     */
    public ReleaseContract withJoinedTypes(Collection<TypeProtocol> protocols) {
        SortedMap<String, WorkflowStepHistory> nextSteps = new TreeMap<>(steps);
        SortedMap<String, TypeContract> next = new TreeMap<>(types);
        SortedSet<String> nextAbsent = new TreeSet<>(absentTypes);
        SortedSet<String> nextProtobuf = new TreeSet<>(protobufLines);
        for (TypeProtocol protocol : persistentOnly(protocols)) {
            nextProtobuf.addAll(protocol.protobufLines());
            if (!types.isEmpty() && !types.containsKey(protocol.name())) {
                nextAbsent.add(protocol.name());
            }
            List<String> lines = protocol.schema().lines();
            TypeContract type = types.getOrDefault(protocol.name(), new TypeContract(lines));
            if (type.currentLines().equals(lines)
                    && (currentProtobufOf(protocol).isEmpty() || hasCurrentProtobuf(protocol))) {
                setCurrentProtobuf(nextProtobuf, protocol, protocols);
            }
            next.put(
                    protocol.name(),
                    type.currentLines().equals(lines)
                            ? type.withRelease(releaseChecksum(protocols), protocol)
                            : type.withOtherRelease());
            WorkflowStepHistory before = steps.getOrDefault(protocol.name(), WorkflowStepHistory.EMPTY);
            if (!protocol.steps().isEmpty()) {
                nextSteps.put(protocol.name(), before.withJoinedRelease(protocol.steps()));
            }
        }
        return new ReleaseContract(next, nextSteps, nextAbsent, joinedReleases, waivers, nextProtobuf)
                .withDeclaredWaivers(protocols);
    }

    /** Adds the protocol lines of a joining release, unless it is the contract's own release. */
    public ReleaseContract withJoinedRelease(String protocolHash, Collection<TypeProtocol> protocols) {
        if (isSettledFor(protocols)) {
            return this;
        }
        SortedMap<String, List<String>> next = new TreeMap<>(joinedReleases);
        List<String> lines = new ArrayList<>(linesOf(schemasOf(protocols)));
        if (!lines.equals(next.get(protocolHash))) {
            schemasOf(protocols).values().forEach(schema -> lines.addAll(schema.namesakeMarks()));
            lines.add(CHECKED_LINE);
        }
        next.put(protocolHash, List.copyOf(lines));
        return new ReleaseContract(types, steps, absentTypes, next, waivers, protobufLines);
    }

    /** Returns whether these protocols have exactly the persistent types and schemas of the contract's release. */
    boolean isSettledFor(Collection<TypeProtocol> protocols) {
        return linesOf(hostedSchemas()).equals(linesOf(schemasOf(protocols)));
    }

    /**
     * Returns the releases that must be able to read the requests that a node with these protocols stores. These are
     * the contract's release, which may be rolled back to, and the releases of the current members.
     *
     * @param memberHashes the protocol hashes of the members that run another release
     */
    List<OtherRelease> otherReleases(Collection<TypeProtocol> protocols, Collection<String> memberHashes) {
        Map<String, TypeProtocol> own = new TreeMap<>();
        persistentOnly(protocols).forEach(protocol -> own.put(protocol.name(), protocol));
        List<OtherRelease> others = new ArrayList<>();
        if (!isSettledFor(protocols)) {
            others.add(new OtherRelease(own, hostedSchemas()));
        }
        joinedReleases.forEach((hash, lines) -> {
            if (memberHashes.contains(hash)) {
                others.add(new OtherRelease(own, EntitySchema.parse(lines)));
            }
        });
        return others;
    }

    /**
     * Returns the schemas in which pending requests to a type may have been stored. Every release stores only what the
     * contract's release can read. That rule does not restrict an absent type, so for such a type the schemas of all
     * joined releases are included.
     */
    public List<EntitySchema> requestWriterSchemas(String typeName) {
        List<EntitySchema> writers =
                new ArrayList<>(readerSchema(typeName).stream().toList());
        if (absentTypes.contains(typeName)) {
            writers.addAll(joinedSchemas(typeName, hash -> true));
        }
        return writers;
    }

    /** Returns whether a rollout has ended without a type, and no release with it has joined since. */
    public boolean wasDropped(String typeName) {
        return absentTypes.contains(typeName)
                && joinedSchemas(typeName, hash -> true).isEmpty();
    }

    /** Returns the schemas of the persistent types that the contract's release hosts. */
    private SortedMap<String, EntitySchema> hostedSchemas() {
        return EntitySchema.parse(types.entrySet().stream()
                .filter(type -> !absentTypes.contains(type.getKey()))
                .flatMap(type ->
                        Stream.concat(type.getValue().currentLines().stream(), type.getValue().marks().stream()))
                .toList());
    }

    private static SortedMap<String, EntitySchema> schemasOf(Collection<TypeProtocol> protocols) {
        SortedMap<String, EntitySchema> schemas = new TreeMap<>();
        persistentOnly(protocols).forEach(protocol -> schemas.put(protocol.name(), protocol.schema()));
        return schemas;
    }

    private static List<String> linesOf(SortedMap<String, EntitySchema> types) {
        return types.values().stream()
                .flatMap(schema -> schema.lines().stream())
                .toList();
    }

    /** Returns the contract for the time when all members run the release with these protocols. */
    public ReleaseContract settleTo(Collection<TypeProtocol> protocols) {
        SortedMap<String, TypeContract> next = new TreeMap<>(types);
        SortedSet<String> nextProtobuf = new TreeSet<>(protobufLines);
        for (TypeProtocol protocol : persistentOnly(protocols)) {
            setCurrentProtobuf(nextProtobuf, protocol, protocols);
            List<String> lines = protocol.schema().lines();
            SortedSet<String> newer = componentHistory(protocol).toRecord();
            next.compute(
                    protocol.name(),
                    (name, typeContract) -> (typeContract == null
                                    ? new TypeContract(lines)
                                    : typeContract
                                            .withoutReturned(releaseChecksum(protocols), newer)
                                            .settleTo(lines, newer))
                            .withRelease(releaseChecksum(protocols), protocol));
        }
        joinedReleases
                .values()
                .forEach(lines -> EntitySchema.parse(lines)
                        .forEach((name, schema) -> next.computeIfPresent(
                                name, (same, type) -> type.withAborted(schema.storedDataLines()))));
        SortedSet<String> nextAbsent = new TreeSet<>(next.keySet());
        nextAbsent.removeAll(schemasOf(protocols).keySet());
        return new ReleaseContract(next, steps, nextAbsent, Collections.emptySortedMap(), waivers, nextProtobuf);
    }

    private static List<TypeProtocol> persistentOnly(Collection<TypeProtocol> protocols) {
        return protocols.stream()
                .filter(protocol -> protocol.schema().isPersistent())
                .toList();
    }

    /**
     * Returns the schema that must be able to read what entities of a type write; empty if the type is not in the
     * contract.
     */
    public Optional<EntitySchema> readerSchema(String typeName) {
        return Optional.ofNullable(types.get(typeName))
                .map(type -> EntitySchema.ofMarked(typeName, type.currentLines(), type.marks()));
    }

    /**
     * Returns the stored form of the contract. Each line starts with a marker and a space:
     *
     * <ul>
     *   <li>{@code =} for a protocol line of the current schema
     *   <li>a number n for a line of the n-th legacy schema
     *   <li>{@code ~} and a number n for a line of the n-th aborted schema
     *   <li>{@code ?} for a type that a release with a different schema has joined
     *   <li>{@code !} for a type and one of its newer components
     *   <li>{@code ^} for a type and one of its releases
     *   <li>{@code /} and {@code //} for a namesake that is not stored, or only in legacy versions
     *   <li>{@code ///} for whether a workflow's plan is optional
     *   <li>{@code ////} for a line with the numbers of namesakes
     *   <li>{@code >} for the steps of a workflow
     *   <li>{@code -} for an absent type
     *   <li>{@code +} and a protocol hash for a line of a joined release
     *   <li>{@code %} for a type and one of its waivers
     *   <li>{@code &} for a line about Protobuf
     * </ul>
     */
    public List<String> toText() {
        List<String> text = new ArrayList<>();
        for (Map.Entry<String, TypeContract> type : types.entrySet()) {
            TypeContract typeContract = type.getValue();
            typeContract.currentLines().forEach(line -> text.add("= " + line));
            text.addAll(typeContract.marks());
            addNumbered(text, "", typeContract.legacyLines());
            addNumbered(text, "~", typeContract.abortedLines());
            typeContract.newerComponents().forEach(name -> text.add("! " + type.getKey() + " " + name));
            typeContract.releases().forEach(release -> text.add("^ " + type.getKey() + " " + release));
            if (typeContract.hasOtherRelease()) {
                text.add("? " + type.getKey());
            }
        }
        steps.forEach((name, names) -> text.add("> " + name + " " + names.toText()));
        waivers.forEach((name, ofType) -> ofType.forEach(waiver -> text.add("% " + name + " " + waiver.toText())));
        protobufLines.forEach(line -> text.add("& " + line));
        absentTypes.forEach(name -> text.add("- " + name));
        joinedReleases.forEach((hash, lines) -> lines.forEach(line -> text.add("+" + hash + " " + line)));
        return text;
    }

    private static void addNumbered(List<String> text, String prefix, List<List<String>> schemas) {
        for (int number = 0; number < schemas.size(); number++) {
            String marker = prefix + number + " ";
            schemas.get(number).forEach(line -> text.add(marker + line));
        }
    }

    /**
     * Parses the output of {@link #toText}. Lines with an unknown marker, which a later version of Muster may add, are
     * ignored.
     */
    public static ReleaseContract parse(List<String> text) {
        SortedMap<String, List<String>> currentLines = new TreeMap<>();
        SortedMap<String, SortedMap<Integer, List<String>>> legacyLines = new TreeMap<>();
        SortedMap<String, SortedMap<Integer, List<String>>> abortedLines = new TreeMap<>();
        Set<String> typesWithOtherRelease = new HashSet<>();
        SortedMap<String, SortedSet<String>> newerComponents = new TreeMap<>();
        SortedMap<String, List<String>> releases = new TreeMap<>();
        SortedMap<String, WorkflowStepHistory> steps = new TreeMap<>();
        SortedSet<String> absentTypes = new TreeSet<>();
        SortedMap<String, List<String>> joinedReleases = new TreeMap<>();
        SortedMap<String, List<Waiver>> waivers = new TreeMap<>();
        SortedSet<String> protobufLines = new TreeSet<>();
        for (String line : text) {
            int space = line.indexOf(' ');
            String marker = line.substring(0, Math.max(0, space));
            String rest = line.substring(space + 1);
            String typeName = rest.split(" ", 2)[0];
            if (marker.equals("=")) {
                currentLines
                        .computeIfAbsent(typeName, name -> new ArrayList<>())
                        .add(rest);
            } else if (marker.equals("?")) {
                typesWithOtherRelease.add(typeName);
            } else if (marker.equals("!")) {
                newerComponents
                        .computeIfAbsent(typeName, name -> new TreeSet<>())
                        .add(rest.substring(typeName.length() + 1));
            } else if (marker.equals("^")) {
                releases.computeIfAbsent(typeName, name -> new ArrayList<>())
                        .add(rest.substring(typeName.length() + 1));
            } else if (marker.equals("%")) {
                Optional.ofNullable(Waiver.parse(rest.substring(typeName.length() + 1)))
                        .ifPresent(waiver -> waivers.computeIfAbsent(typeName, name -> new ArrayList<>())
                                .add(waiver));
            } else if (marker.equals("&")) {
                protobufLines.add(rest);
            } else if (marker.equals("-")) {
                absentTypes.add(typeName);
            } else if (marker.startsWith("+")) {
                joinedReleases
                        .computeIfAbsent(marker.substring(1), hash -> new ArrayList<>())
                        .add(rest);
            } else if (marker.equals(">")) {
                steps.put(typeName, WorkflowStepHistory.parse(rest.substring(typeName.length() + 1)));
            } else if (marker.matches("~?\\d{1,9}")) {
                (marker.startsWith("~") ? abortedLines : legacyLines)
                        .computeIfAbsent(typeName, name -> new TreeMap<>())
                        .computeIfAbsent(Integer.parseInt(marker.replace("~", "")), number -> new ArrayList<>())
                        .add(rest);
            }
        }
        SortedMap<String, TypeContract> types = new TreeMap<>();
        currentLines.forEach((name, lines) -> types.put(
                name,
                new TypeContract(
                        lines,
                        new ArrayList<>(legacyLines
                                .getOrDefault(name, Collections.emptySortedMap())
                                .values()),
                        new ArrayList<>(abortedLines
                                .getOrDefault(name, Collections.emptySortedMap())
                                .values()),
                        typesWithOtherRelease.contains(name),
                        newerComponents.getOrDefault(name, new TreeSet<>()),
                        releases.getOrDefault(name, List.of()),
                        text.stream()
                                .filter(line -> line.matches("(?s)/+ " + Pattern.quote(name) + " .*"))
                                .toList())));
        return new ReleaseContract(types, steps, absentTypes, joinedReleases, waivers, protobufLines);
    }

    private static String releaseChecksum(Collection<TypeProtocol> protocols) {
        return checksumOf(protocols.stream()
                .flatMap(protocol -> protocol.schema().lines().stream())
                .sorted()
                .toList());
    }

    private static String checksumOf(List<String> lines) {
        CRC32 checksum = new CRC32();
        checksum.update(String.join("\n", lines).getBytes(StandardCharsets.UTF_8));
        return Long.toHexString(checksum.getValue());
    }
}
