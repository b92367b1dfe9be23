package dev.muster.sharding.schema;

import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The protocol of one entity type: its requests, and what it stores. Read from the lines that describe it, as another release may have written
 * them; what is not understood in them is passed over. Immutable.
 */
public final class EntitySchema {
    private static final Pattern LINE_PATTERN = Pattern.compile(
            "(?<owner>\\S+) (?<kind>earlier event|earlier state|earlier request|event|state|request|record|enum|family|apply)(?<rest>.*)",
            Pattern.DOTALL);
    private static final Pattern NAME_PATTERN = Pattern.compile(" (?<name>[^(\\[ ]+)(?<body>.*)", Pattern.DOTALL);

    private static final Pattern VERSION_PATTERN = Pattern.compile("(@\\d+)?(.*)", Pattern.DOTALL);

    private final String typeName;
    private final SortedSet<String> lines = new TreeSet<>();
    private final SortedMap<String, RequestSchema> requests = new TreeMap<>();
    private final SortedMap<String, RequestSchema> legacyRequests = new TreeMap<>();
    /** By the name under which they are stored, with the version. */
    private final SortedMap<String, Map<String, SchemaType>> events = new TreeMap<>();

    private final SortedMap<String, Map<String, SchemaType>> legacyEvents = new TreeMap<>();
    private final SortedMap<String, SchemaType> states = new TreeMap<>();
    private final SortedSet<String> legacyStates = new TreeSet<>();
    private final SortedMap<String, Map<String, SchemaType>> records = new TreeMap<>();
    private final SortedSet<String> ambiguousNames = new TreeSet<>();
    private final SortedMap<String, SortedSet<String>> enums = new TreeMap<>();
    private final SortedMap<String, SortedSet<String>> sealedTypes = new TreeMap<>();

    record RequestSchema(Map<String, SchemaType> components, SchemaType reply) {}

    /** Those of a type that has no lines: it takes no requests and stores nothing. */
    public static EntitySchema empty(String typeName) {
        return new EntitySchema(typeName);
    }

    private EntitySchema(String typeName) {
        this.typeName = typeName;
    }

    /** The forms of each entity type in these lines, by its name. */
    public static SortedMap<String, EntitySchema> parse(Collection<String> lines) {
        SortedMap<String, EntitySchema> types = new TreeMap<>();
        for (String line : lines) {
            Matcher parts = LINE_PATTERN.matcher(line);
            if (parts.matches()) {
                types.computeIfAbsent(parts.group("owner"), EntitySchema::new)
                        .addLine(line, parts.group("kind"), parts.group("rest"));
            }
        }
        return types;
    }

    /** What a line describes, such as {@code event Added@2}; empty if that cannot be told. */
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
            case "record" -> putOrMarkAmbiguous(records, name, parseComponents(body));
            case "enum" -> putOrMarkAmbiguous(enums, name, splitNames(body.substring(1, body.length() - 1), ","));
            case "apply" -> {} // to be told from another is all it is for
            case "family" -> putOrMarkAmbiguous(sealedTypes, name, splitNames(body.replaceFirst("^ = ", ""), "\\|"));
            default -> throw new AssertionError("Unhandled kind of protocol line: " + kind);
        }
    }

    /**
     * A generic record has a line for each of its uses, and types of several classes may have one name. Then nothing can be said of the name.
     */
    private <T> void putOrMarkAmbiguous(Map<String, T> descriptions, String name, T description) {
        T other = descriptions.putIfAbsent(name, description);
        if (other != null && !other.equals(description)) {
            ambiguousNames.add(name);
        }
    }

    /** {@code @2 Content}, or {@code  Content}; of earlier ones only the version matters. */
    private void addState(String kind, String rest) {
        Matcher version = VERSION_PATTERN.matcher(rest);
        if (version.matches()) {
            String name = typeName + (version.group(1) == null ? "" : version.group(1));
            if (kind.equals("state")) {
                states.put(name, SchemaType.parse(version.group(2)));
            } else {
                legacyStates.add(name);
            }
        }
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

    /** The name of the entity type. */
    public String typeName() {
        return typeName;
    }

    /** What they were read from, sorted. */
    public List<String> lines() {
        return List.copyOf(lines);
    }

    /** Whether a type has the name and meaning of a plain value, such as {@code Duration}: the application may have a type of that name. */
    boolean isScalar(SchemaType type) {
        return ScalarTypes.isScalar(type.name())
                && !records.containsKey(type.name())
                && !enums.containsKey(type.name())
                && !sealedTypes.containsKey(type.name());
    }

    /** The lines about what is stored, and about everything in it. */
    public List<String> storedDataLines() {
        SortedSet<String> reachable = new TreeSet<>();
        events.values()
                .forEach(components -> components.values().forEach(type -> collectReachableTypes(type, reachable)));
        if (!isEventSourced()) {
            states.values().forEach(type -> collectReachableTypes(type, reachable));
        }
        return lines.stream()
                .filter(line -> describesStoredData(subjectOf(line), reachable))
                .toList();
    }

    private boolean describesStoredData(String subject, SortedSet<String> reachable) {
        int space = subject.indexOf(' ');
        return switch (subject.substring(0, Math.max(0, space))) {
            case "event" -> true;
            case "record", "enum", "family" -> reachable.contains(subject.substring(space + 1));
            default -> subject.equals("state") && !isEventSourced();
        };
    }

    private void collectReachableTypes(SchemaType type, SortedSet<String> reachable) {
        type.arguments().forEach(argument -> collectReachableTypes(argument, reachable));
        if (reachable.add(type.name())) {
            records.getOrDefault(type.name(), Map.of())
                    .values()
                    .forEach(component -> collectReachableTypes(component, reachable));
            sealedTypes
                    .getOrDefault(type.name(), Collections.emptySortedSet())
                    .forEach(subtype -> collectReachableTypes(new SchemaType(subtype, List.of()), reachable));
        }
    }

    /** Whether entities of the type store events. */
    public boolean isEventSourced() {
        return !events.isEmpty();
    }

    /** Whether entities of the type store anything. */
    public boolean isPersistent() {
        return !states.isEmpty();
    }

    /** The plain names of what is stored in a version that {@code reader} cannot read, though it stores an earlier one. */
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

    /** The name without its version. */
    public static String stripVersion(String name) {
        return name.replaceFirst("@\\d+$", "");
    }

    SortedMap<String, RequestSchema> requests() {
        return requests;
    }

    /** The names of the requests that this release accepts, including those that it upcasts. */
    public SortedSet<String> readableRequestNames() {
        SortedSet<String> names = new TreeSet<>(requests.keySet());
        names.addAll(legacyRequests.keySet());
        return names;
    }

    /** The form in which a request is read; null if this release neither handles nor upcasts it. */
    @Nullable
    RequestSchema findReadableRequest(String name) {
        RequestSchema current = requests.get(name);
        return current == null ? legacyRequests.get(name) : current;
    }

    /** Whether this is the protocol of a workflow. */
    public boolean isWorkflow() {
        return requests.containsKey("Workflow.Start");
    }

    /** What is written, by its stored name. */
    SortedMap<String, Map<String, SchemaType>> events() {
        return events;
    }

    /** What is written, by its stored name. */
    SortedMap<String, SchemaType> states() {
        return states;
    }

    /** The components of a stored event in the form that is read; null if it cannot be read. */
    @Nullable
    Map<String, SchemaType> findReadableEvent(String name) {
        Map<String, SchemaType> current = events.get(name);
        return current == null ? legacyEvents.get(name) : current;
    }

    boolean canReadLegacyState(String name) {
        return legacyStates.contains(name);
    }

    /** The components of a record; null if there is none of the name, or more than one. */
    @Nullable
    Map<String, SchemaType> recordComponents(String name) {
        return ambiguousNames.contains(name) ? null : records.get(name);
    }

    /** The constants of an enum; null if there is none of the name, or more than one. */
    @Nullable
    SortedSet<String> enumConstants(String name) {
        return ambiguousNames.contains(name) ? null : enums.get(name);
    }

    /** The members of a sealed family; null if there is none of the name, or more than one. */
    @Nullable
    SortedSet<String> sealedSubtypes(String name) {
        return ambiguousNames.contains(name) ? null : sealedTypes.get(name);
    }
}
