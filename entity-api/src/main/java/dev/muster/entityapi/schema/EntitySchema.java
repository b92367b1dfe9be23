package dev.muster.entityapi.schema;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The schema of one entity type: its requests, replies, events and state. It is parsed from protocol lines, which
 * another release may have written, so lines that are not understood are ignored. Immutable.
 */
public final class EntitySchema {
    private static final Pattern LINE_PATTERN = Pattern.compile(
            "(?<owner>\\S+) (?<kind>earlier event|earlier state|earlier request|event|state|request|record|enum|family|apply)(?<rest>.*)",
            Pattern.DOTALL);
    private static final Pattern NAME_PATTERN = Pattern.compile(" (?<name>[^(\\[ ]+)(?<body>.*)", Pattern.DOTALL);

    private static final String UNSTORED = "/ ";
    private static final String LEGACY_ONLY = "// ";
    private static final Pattern VERSION_PATTERN = Pattern.compile("(@\\d+)?(.*)", Pattern.DOTALL);

    private final String typeName;
    private final SortedSet<String> lines = new TreeSet<>();
    private final SortedMap<String, RequestSchema> requests = new TreeMap<>();
    private final SortedMap<String, RequestSchema> legacyRequests = new TreeMap<>();
    /** Keyed by the stored name, which includes the version. */
    private final SortedMap<String, Map<String, SchemaType>> events = new TreeMap<>();

    private final SortedMap<String, Map<String, SchemaType>> legacyEvents = new TreeMap<>();
    private final SortedMap<String, SchemaType> states = new TreeMap<>();
    private final SortedMap<String, SchemaType> legacyStates = new TreeMap<>();
    /** Every description of each record name, of which an ambiguous name has several. */
    private final SortedMap<String, List<Map<String, SchemaType>>> recordVariants = new TreeMap<>();

    /** The constants or subtypes in every description of each enum or sealed type. */
    private final SortedMap<String, List<SortedSet<String>>> choiceVariants = new TreeMap<>();

    private final List<DeclaredChange> declaredChanges;
    private final @Nullable EntitySchema storedTypes;
    private final SortedMap<String, Map<String, SchemaType>> records = new TreeMap<>();
    private final SortedSet<String> ambiguousNames = new TreeSet<>();
    private final SortedMap<String, SortedSet<String>> enums = new TreeMap<>();
    private final SortedMap<String, SortedSet<String>> sealedTypes = new TreeMap<>();

    /** The keys of the subtypes, by the key of their sealed type and their name. */
    private final Map<List<String>, String> subtypeKeys = new HashMap<>();

    private String applyVersion = "1";

    /** The same schema without ambiguous names, and the marks that it was made from; see {@link Namesakes}. */
    private @Nullable EntitySchema numbered;

    private List<String> numberMarks = List.of();

    record RequestSchema(Map<String, SchemaType> components, SchemaType reply) {}

    /** Returns the schema of a type without protocol lines, which accepts no requests and stores nothing. */
    public static EntitySchema empty(String typeName) {
        return new EntitySchema(typeName);
    }

    private EntitySchema(String typeName) {
        this(typeName, List.of(), null);
    }

    private EntitySchema(String typeName, List<DeclaredChange> declaredChanges, @Nullable EntitySchema storedTypes) {
        this.typeName = typeName;
        this.declaredChanges = List.copyOf(declaredChanges);
        this.storedTypes = storedTypes;
    }

    /**
     * Returns the schema of a release, with what its classes show beyond the protocol lines.
     *
     * @param storedTypeLines the lines of the types that stored data can contain
     * @param currentTypeLines those of them that the current versions can contain
     */
    public static EntitySchema of(
            String typeName,
            Collection<String> lines,
            Collection<String> storedTypeLines,
            Collection<String> currentTypeLines,
            List<DeclaredChange> changes) {
        EntitySchema current = new EntitySchema(typeName).withLines(currentTypeLines);
        EntitySchema stored = new EntitySchema(typeName, List.of(), current).withLines(storedTypeLines);
        return new EntitySchema(typeName, changes, stored).withLines(lines);
    }

    /** Parses the lines of one type, with the {@link #namesakeMarks} that its release has published, if any. */
    public static EntitySchema ofMarked(String typeName, List<String> lines, Collection<String> marks) {
        List<String> stored =
                lines.stream().filter(line -> !marks.contains(UNSTORED + line)).toList();
        List<String> current = stored.stream()
                .filter(line -> !marks.contains(LEGACY_ONLY + line))
                .toList();
        EntitySchema schema = current.equals(lines)
                ? new EntitySchema(typeName).withLines(lines)
                : of(typeName, lines, stored, current, List.of());
        return schema.withNumbers(marks);
    }

    /** Completes a new schema with those of the given lines that number its {@link Namesakes}. */
    public EntitySchema withNumbers(Collection<String> marks) {
        List<String> own = marks.stream()
                .filter(mark -> mark.startsWith(Namesakes.MARK + typeName + " "))
                .toList();
        List<String> copies = own.stream()
                .map(mark -> mark.substring(Namesakes.MARK.length()))
                .toList();
        List<String> originals = copies.stream().map(Namesakes::withoutNumbers).toList();
        if (!ambiguousNames.isEmpty() && !own.isEmpty() && lines.containsAll(originals)) {
            numberMarks = own;
            numbered = new EntitySchema(typeName, declaredChanges, null)
                    .withLines(Stream.concat(lines.stream().filter(line -> !originals.contains(line)), copies.stream())
                            .toList());
        }
        return this;
    }

    /** Returns whether the type at each place is known. That is false only for the namesakes of 439c92586. */
    public boolean isExact() {
        return asExactAsKnown().ambiguousNames.isEmpty();
    }

    /** Returns the schema whose types are found by {@link SchemaType#key}. */
    EntitySchema asExactAsKnown() {
        return numbered == null ? this : numbered;
    }

    /** Returns whether another record with the same name has a component that one of them lacks. */
    public boolean hasInNamesake(UnreadComponent component) {
        return recordVariants(component.recordName()).stream().anyMatch(other -> other.containsKey(component.name()));
    }

    public List<String> numberMarks() {
        return numberMarks;
    }

    /** Returns this schema without the other types that have the name of one in the given lines. */
    public EntitySchema withoutNamesakesOf(Collection<String> kept) {
        Set<String> subjects = kept.stream().map(EntitySchema::subjectOf).collect(Collectors.toSet());
        return new EntitySchema(typeName, declaredChanges, storedTypes)
                .withLines(lines.stream()
                        .filter(line -> kept.contains(line) || !subjects.contains(subjectOf(line)))
                        .toList());
    }

    private EntitySchema withLines(Collection<String> added) {
        return parse(added, name -> this).getOrDefault(typeName, this);
    }

    /** Parses protocol lines into one schema for each entity type, keyed by its name. */
    public static SortedMap<String, EntitySchema> parse(Collection<String> lines) {
        SortedMap<String, EntitySchema> types = parse(lines, EntitySchema::new);
        types.replaceAll((name, schema) -> schema.withNumbers(lines));
        return types;
    }

    private static SortedMap<String, EntitySchema> parse(
            Collection<String> lines, Function<String, EntitySchema> newSchema) {
        SortedMap<String, EntitySchema> types = new TreeMap<>();
        for (String line : lines) {
            Matcher parts = LINE_PATTERN.matcher(line);
            if (parts.matches()) {
                types.computeIfAbsent(parts.group("owner"), newSchema)
                        .addLine(line, parts.group("kind"), parts.group("rest"));
            }
        }
        return types;
    }

    /**
     * Returns what a line describes, such as {@code event Added@2}, or an empty string if the line is not understood.
     */
    public static String subjectOf(String line) {
        Matcher parts = LINE_PATTERN.matcher(line);
        if (!parts.matches()) {
            return "";
        }
        String kind = parts.group("kind");
        Matcher named = NAME_PATTERN.matcher(parts.group("rest"));
        boolean hasName = !kind.endsWith("state") && named.matches();
        return hasName ? kind + " " + named.group("name") : kind;
    }

    private void addLine(String line, String kind, String rest) {
        lines.add(line);
        if (kind.endsWith("state")) {
            addState(kind, rest);
            return;
        }
        Matcher named = NAME_PATTERN.matcher(rest);
        if (!named.matches()) {
            return;
        }
        String name = named.group("name");
        String body = named.group("body");
        switch (kind) {
            case "request", "earlier request" -> {
                int arrow = body.lastIndexOf(" -> ");
                if (arrow > 0) {
                    SortedMap<String, RequestSchema> target = kind.equals("request") ? requests : legacyRequests;
                    target.put(
                            name,
                            new RequestSchema(
                                    parseComponents(body.substring(0, arrow)),
                                    SchemaType.parse(body.substring(arrow + 4))));
                }
            }
            case "event" -> events.put(name, parseComponents(body));
            case "earlier event" -> legacyEvents.put(name, parseComponents(body));
            case "record" -> addRecord(name, body);
            case "enum" ->
                putOrMarkAmbiguous(enums, choiceVariants, name, splitNames(body.substring(1, body.length() - 1), ","));
            case "apply" -> applyVersion = name;
            case "family" -> addSealedType(name, body.replaceFirst("^ = ", ""));
            default -> throw new AssertionError("Unhandled kind of protocol line: " + kind);
        }
    }

    private void addSealedType(String name, String subtypes) {
        putOrMarkAmbiguous(sealedTypes, choiceVariants, name, splitNames(Namesakes.withoutNumbers(subtypes), "\\|"));
        splitNames(subtypes, "\\|").forEach(key -> subtypeKeys.put(List.of(name, Namesakes.withoutNumbers(key)), key));
    }

    SchemaType subtypeOf(SchemaType sealedType, String name) {
        return new SchemaType(subtypeKeys.getOrDefault(List.of(sealedType.key(), name), name), List.of());
    }

    private void addRecord(String name, String body) {
        putOrMarkAmbiguous(records, recordVariants, name, parseComponents(body));
    }

    /**
     * A generic record has one line for each parameterization, and different classes can have the same name. If the
     * descriptions differ, the name is ambiguous.
     */
    private <T> void putOrMarkAmbiguous(
            Map<String, T> descriptions, Map<String, List<T>> variants, String name, T description) {
        variants.computeIfAbsent(name, first -> new ArrayList<>()).add(description);
        T other = descriptions.putIfAbsent(name, description);
        if (other != null && !other.equals(description)) {
            ambiguousNames.add(name);
        }
    }

    /** Parses text such as {@code "@2 Content"} or {@code "Content"}. A legacy state may list its components. */
    private void addState(String kind, String rest) {
        Matcher version = VERSION_PATTERN.matcher(rest);
        if (version.matches()) {
            String name = typeName + (version.group(1) == null ? "" : version.group(1));
            if (kind.equals("state")) {
                states.put(name, SchemaType.parse(version.group(2)));
            } else if (version.group(2).startsWith("(")) {
                addRecord(legacyStateRecordName(name), version.group(2));
                legacyStates.put(name, new SchemaType(legacyStateRecordName(name), List.of()));
            } else {
                legacyStates.put(name, SchemaType.parse(version.group(2)));
            }
        }
    }

    /** Returns the name for the record of a legacy state, which has none in its protocol line. */
    public static String legacyStateRecordName(String storedName) {
        return "the earlier form of " + storedName;
    }

    private static Map<String, SchemaType> parseComponents(String text) {
        Map<String, SchemaType> components = new LinkedHashMap<>();
        String list = text.strip();
        if (list.startsWith("(") && list.endsWith(")")) {
            for (String component : SchemaType.splitTopLevel(list.substring(1, list.length() - 1))) {
                int colon = component.indexOf(": ");
                if (colon > 0) {
                    components.put(component.substring(0, colon), SchemaType.parse(component.substring(colon + 2)));
                }
            }
        }
        return Collections.unmodifiableMap(components);
    }

    private static SortedSet<String> splitNames(String text, String separator) {
        SortedSet<String> names = new TreeSet<>();
        for (String name : text.split(separator, -1)) {
            names.add(name.strip());
        }
        return Collections.unmodifiableSortedSet(names);
    }

    public String typeName() {
        return typeName;
    }

    /** Returns the protocol lines of this schema, sorted. */
    public List<String> lines() {
        return List.copyOf(lines);
    }

    /**
     * Returns whether a type is a built-in scalar, such as {@code Duration}, and not an application type with the same
     * name.
     */
    boolean isScalar(SchemaType type) {
        return ScalarTypes.isScalar(type.name())
                && !records.containsKey(type.key())
                && !enums.containsKey(type.key())
                && !sealedTypes.containsKey(type.key());
    }

    /** Returns the lines that describe the stored events or state, and all types that they contain. */
    public List<String> storedDataLines() {
        SortedSet<String> reachable = new TreeSet<>();
        Stream.concat(events.values().stream(), legacyEvents.values().stream())
                .forEach(components -> components.values().forEach(type -> collectReachableTypes(type, reachable)));
        if (!isEventSourced()) {
            Stream.concat(states.values().stream(), legacyStates.values().stream())
                    .forEach(type -> collectReachableTypes(type, reachable));
        }
        return lines.stream()
                .filter(line -> describesStoredData(subjectOf(line), reachable))
                .toList();
    }

    /** Returns the names of the components that the values of any component with the given name can contain. */
    Set<String> findNamesInside(String componentName) {
        SortedSet<String> reachable = new TreeSet<>();
        Stream.concat(
                        Stream.concat(events.values().stream(), legacyEvents.values().stream()),
                        recordVariants.values().stream().flatMap(List::stream))
                .flatMap(components -> Stream.ofNullable(components.get(componentName)))
                .forEach(type -> collectReachableTypes(type, reachable));
        return reachable.stream()
                .flatMap(name -> recordVariants(name).stream())
                .flatMap(components -> components.keySet().stream())
                .collect(Collectors.toSet());
    }

    private boolean describesStoredData(String subject, SortedSet<String> reachable) {
        int space = subject.indexOf(' ');
        return switch (subject.substring(0, Math.max(0, space))) {
            case "event" -> true;
            case "earlier" -> subject.startsWith(isEventSourced() ? "earlier event" : "earlier state");
            case "record", "enum", "family" -> reachable.contains(subject.substring(space + 1));
            default -> subject.equals("state") && !isEventSourced();
        };
    }

    /** Returns the {@linkplain SchemaType#key keys} of the selected requests, and of all types that they can contain. */
    Set<String> findTypesInRequests(Predicate<String> isSelected) {
        Set<String> keys = new HashSet<>();
        for (String name : readableRequestNames()) {
            if (isSelected.test(name)) {
                Objects.requireNonNull(findReadableRequest(name))
                        .components()
                        .values()
                        .forEach(type -> collectKeys(type, keys));
                keys.add(stripVersion(name));
            }
        }
        return keys;
    }

    private void collectKeys(SchemaType type, Set<String> keys) {
        type.arguments().forEach(argument -> collectKeys(argument, keys));
        if (keys.add(type.key())) {
            recordVariants(type.key()).forEach(record -> record.values().forEach(part -> collectKeys(part, keys)));
            if (isSealed(type.key())) {
                choiceVariants(type.key())
                        .forEach(names -> names.forEach(name -> collectKeys(subtypeOf(type, name), keys)));
            }
        }
    }

    private void collectReachableTypes(SchemaType type, SortedSet<String> reachable) {
        type.arguments().forEach(argument -> collectReachableTypes(argument, reachable));
        if (reachable.add(type.name())) {
            recordVariants(type.name()).stream()
                    .flatMap(components -> components.values().stream())
                    .forEach(component -> collectReachableTypes(component, reachable));
            if (isSealed(type.name())) {
                choiceVariants(type.name()).stream()
                        .flatMap(Set::stream)
                        .forEach(subtype -> collectReachableTypes(new SchemaType(subtype, List.of()), reachable));
            }
        }
    }

    boolean hasSameApplyVersion(EntitySchema other) {
        return applyVersion.equals(other.applyVersion);
    }

    public boolean isEventSourced() {
        return !events.isEmpty();
    }

    /** Returns whether the entity type stores events or state. */
    public boolean isPersistent() {
        return !states.isEmpty();
    }

    /** Returns the unversioned names of the events or state for which {@code reader} has only another version. */
    public List<String> findUnreadableNewVersions(EntitySchema reader) {
        SortedSet<String> names = new TreeSet<>();
        SortedSet<String> known = new TreeSet<>();
        reader.events.keySet().forEach(name -> known.add(stripVersion(name)));
        events.keySet().stream()
                .filter(name -> reader.findReadableEvent(name) == null && known.contains(stripVersion(name)))
                .forEach(name -> names.add(stripVersion(name)));
        boolean isSameState = states.keySet().equals(reader.states.keySet());
        if (!isEventSourced() && reader.isPersistent() && !isSameState) {
            names.add(typeName);
        }
        return List.copyOf(names);
    }

    /** Removes the version suffix from a wire name. */
    public static String stripVersion(String name) {
        return name.replaceFirst("@\\d+$", "");
    }

    SortedMap<String, RequestSchema> requests() {
        return requests;
    }

    /** Returns the names of the requests that this release accepts, including those that it upcasts. */
    public SortedSet<String> readableRequestNames() {
        SortedSet<String> names = new TreeSet<>(requests.keySet());
        names.addAll(legacyRequests.keySet());
        return names;
    }

    /** Returns the schema of a request, or null if this release neither handles nor upcasts it. */
    @Nullable
    RequestSchema findReadableRequest(String name) {
        RequestSchema current = requests.get(name);
        return current == null ? legacyRequests.get(name) : current;
    }

    public boolean hasRequest(String name) {
        return requests.containsKey(name);
    }

    /** Returns the components of the events that this release writes, by stored name. */
    SortedMap<String, Map<String, SchemaType>> events() {
        return events;
    }

    /** Returns the type of the state that this release writes, by stored name. */
    SortedMap<String, SchemaType> states() {
        return states;
    }

    /** Returns the components of a current or legacy event, or null if this release cannot read it. */
    @Nullable
    Map<String, SchemaType> findReadableEvent(String name) {
        Map<String, SchemaType> current = events.get(name);
        return current == null ? legacyEvents.get(name) : current;
    }

    SortedMap<String, Map<String, SchemaType>> legacyEvents() {
        return legacyEvents;
    }

    SortedMap<String, SchemaType> legacyStates() {
        return legacyStates;
    }

    /** Returns the type of a current or legacy state, or null if this release cannot read it. */
    @Nullable
    SchemaType findReadableState(String name) {
        return states.getOrDefault(name, legacyStates.get(name));
    }

    /** Returns whether the record with these components declares that the replacement is not a rename. */
    boolean declares(ComponentReplacement replacement, Set<String> components) {
        return declaredChanges.stream()
                .filter(change -> change.recordName().equals(replacement.recordName())
                        && change.components().equals(components))
                .anyMatch(change -> change.dropped().contains(replacement.lost())
                        || change.added().contains(replacement.gained()));
    }

    /** Returns whether a record of this release gives up the stored values of a component. */
    public boolean declaresDropOf(UnreadComponent component) {
        return declaredChanges.stream()
                .anyMatch(change -> change.recordName().equals(component.recordName())
                        && change.dropped().contains(component.name()));
    }

    /** Returns whether a record of this release declares a component as expendable, or confirms that it is new. */
    boolean declaresAdditionOf(String recordName, String name) {
        return declaredChanges.stream()
                .anyMatch(change -> change.recordName().equals(recordName)
                        && (change.expendable().contains(name) || change.added().contains(name)));
    }

    /** Returns the components that this release lets other releases ignore. */
    public List<Waiver> expendableComponents() {
        return declaredChanges.stream()
                .flatMap(change ->
                        change.expendable().stream().map(name -> new Waiver(name, change.recordName(), Waiver.ANY)))
                .toList();
    }

    /** Returns whether this release declares the change that an earlier reader sees as the given replacement. */
    boolean declaresReverseOf(ComponentReplacement replacement) {
        return declaredChanges.stream()
                .anyMatch(change -> change.added().contains(replacement.lost())
                        || (change.dropped().contains(replacement.gained())
                                && (replacement.isMove() || change.components().contains(replacement.lost()))));
    }

    /** Returns a schema with the types that stored data can contain. If that is unknown, these are all its types. */
    EntitySchema storedTypes() {
        return storedTypes == null ? this : storedTypes;
    }

    boolean knowsStoredTypes() {
        return storedTypes != null;
    }

    /**
     * Returns this schema as the reader of a writer's events or states. It lacks the namesakes that those cannot contain. The
     * lines do not show which of the others applies to a value, so all of them lack the constants that one has gained.
     */
    EntitySchema asReaderOf(EntitySchema writer, boolean isCurrentVersion) {
        if (numbered != null) {
            return numbered;
        }
        List<String> stored = new ArrayList<>(lines);
        stored.removeAll(unstoredLines());
        stored.removeAll(isCurrentVersion ? storedTypes().unstoredLines() : List.of());
        EntitySchema reader = knowsStoredTypes()
                ? of(typeName, stored, stored, stored, List.of())
                : parse(stored).getOrDefault(typeName, this);
        reader.choiceVariants.forEach((name, variants) -> {
            Set<String> gained = writer.findGainedChoices(
                    name, variants, isAmbiguous(name) && writer.countUses(name) >= countUses(name));
            variants.replaceAll(variant -> variant.stream()
                    .filter(choice -> !gained.contains(choice))
                    .collect(Collectors.toCollection(TreeSet::new)));
        });
        return reader;
    }

    /** Counts the places in stored data that refer to a type name. */
    private long countUses(String name) {
        return storedDataLines().stream()
                .filter(line -> !subjectOf(line).endsWith(" " + name))
                .flatMap(line -> Stream.of(line.split("\\P{javaJavaIdentifierPart}+")))
                .filter(name::equals)
                .count();
    }

    /**
     * Compares each changed variant of a reader's enum or sealed type with the closest changed one of this schema.
     *
     * @param isStillUsed whether no use of the name is gone. A variant without a changed one has then not been removed,
     *     but has become equal to a namesake
     */
    private Set<String> findGainedChoices(String name, List<SortedSet<String>> read, boolean isStillUsed) {
        Set<String> gained = new HashSet<>();
        for (SortedSet<String> target : read) {
            choiceVariants(name).stream()
                    .filter(source -> !choiceVariants(name).contains(target) && !Collections.disjoint(source, target))
                    .filter(source -> isStillUsed || !read.contains(source))
                    .min(Comparator.<SortedSet<String>, Boolean>comparing(read::contains)
                            .thenComparingLong(source -> source.stream()
                                    .mapToLong(choice -> target.contains(choice) ? -1 : 1)
                                    .sum()))
                    .filter(storedTypes().choiceVariants(name)::contains)
                    .ifPresent(source -> source.stream()
                            .filter(choice -> !target.contains(choice))
                            .forEach(gained::add));
        }
        return gained;
    }

    /**
     * Returns the {@link #numberMarks}, and a marked copy of the line of each namesake that is not stored, or
     * only in legacy versions.
     */
    public List<String> namesakeMarks() {
        return Stream.of(
                        unstoredLines().stream().map(UNSTORED::concat),
                        storedTypes().unstoredLines().stream().map(LEGACY_ONLY::concat),
                        numberMarks.stream())
                .flatMap(marks -> marks)
                .toList();
    }

    /** Returns the lines of the types that share their name with another, and that {@link #storedTypes} lacks. */
    private List<String> unstoredLines() {
        return lines.stream()
                .filter(line ->
                        !storedTypes().lines.contains(line) && subjectOf(line).matches("(record|enum|family) .*"))
                .filter(line -> isAmbiguous(subjectOf(line).split(" ", 2)[1]))
                .toList();
    }

    boolean isAmbiguous(String name) {
        return ambiguousNames.contains(name);
    }

    boolean isSealed(String name) {
        return sealedTypes.containsKey(name);
    }

    List<Map<String, SchemaType>> recordVariants(String name) {
        return recordVariants.getOrDefault(name, List.of());
    }

    List<SortedSet<String>> choiceVariants(String name) {
        return choiceVariants.getOrDefault(name, List.of());
    }

    /** Returns the components of a record, or null if the name is unknown or ambiguous. */
    @Nullable
    Map<String, SchemaType> recordComponents(String name) {
        return ambiguousNames.contains(name) ? null : records.get(name);
    }

    /** Returns the constants of an enum, or null if the name is unknown or ambiguous. */
    @Nullable
    SortedSet<String> enumConstants(String name) {
        return ambiguousNames.contains(name) ? null : enums.get(name);
    }

    /** Returns the subtypes of a sealed type, or null if the name is unknown or ambiguous. */
    @Nullable
    SortedSet<String> sealedSubtypes(String name) {
        return ambiguousNames.contains(name) ? null : sealedTypes.get(name);
    }

    /** Returns whether a stored name is that of a current event, or of the current state of a durable entity. */
    public boolean isCurrentVersion(String storedName) {
        return (isEventSourced() ? events() : states()).containsKey(storedName);
    }

    /** Returns whether the release reads the event with this name and version. */
    public boolean hasEvent(String storedName) {
        return findReadableEvent(storedName) != null;
    }
}
