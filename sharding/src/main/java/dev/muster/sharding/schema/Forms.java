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
public final class Forms {
    private static final Pattern LINE = Pattern.compile(
            "(?<owner>\\S+) (?<kind>earlier event|earlier state|earlier request|event|state|request|record|enum|family|apply)(?<rest>.*)",
            Pattern.DOTALL);
    private static final Pattern NAMED = Pattern.compile(" (?<name>[^(\\[ ]+)(?<body>.*)", Pattern.DOTALL);

    private static final Pattern VERSIONED = Pattern.compile("(@\\d+)?(.*)", Pattern.DOTALL);

    private final String owner;
    private final SortedSet<String> lines = new TreeSet<>();
    private final SortedMap<String, Request> requests = new TreeMap<>();
    private final SortedMap<String, Request> earlierRequests = new TreeMap<>();
    /** By the name under which they are stored, with the version. */
    private final SortedMap<String, Map<String, TypeUse>> events = new TreeMap<>();

    private final SortedMap<String, Map<String, TypeUse>> earlierEvents = new TreeMap<>();
    private final SortedMap<String, TypeUse> states = new TreeMap<>();
    private final SortedSet<String> earlierStates = new TreeSet<>();
    private final SortedMap<String, Map<String, TypeUse>> records = new TreeMap<>();
    private final SortedSet<String> ambiguous = new TreeSet<>();
    private final SortedMap<String, SortedSet<String>> enums = new TreeMap<>();
    private final SortedMap<String, SortedSet<String>> families = new TreeMap<>();

    record Request(Map<String, TypeUse> components, TypeUse reply) {}

    /** Those of a type that has no lines: it takes no requests and stores nothing. */
    public static Forms none(String owner) {
        return new Forms(owner);
    }

    private Forms(String owner) {
        this.owner = owner;
    }

    /** The forms of each entity type in these lines, by its name. */
    public static SortedMap<String, Forms> parse(Collection<String> lines) {
        SortedMap<String, Forms> types = new TreeMap<>();
        for (String line : lines) {
            Matcher parts = LINE.matcher(line);
            if (parts.matches()) {
                types.computeIfAbsent(parts.group("owner"), Forms::new)
                        .add(line, parts.group("kind"), parts.group("rest"));
            }
        }
        return types;
    }

    /** What a line describes, such as {@code event Added@2}; empty if that cannot be told. */
    public static String subject(String line) {
        Matcher parts = LINE.matcher(line);
        if (!parts.matches()) {
            return "";
        }
        String kind = parts.group("kind");
        Matcher named = NAMED.matcher(parts.group("rest"));
        boolean hasName = !kind.endsWith("state") && named.matches();
        return hasName ? kind + " " + named.group("name") : kind;
    }

    private void add(String line, String kind, String rest) {
        lines.add(line);
        if (kind.endsWith("state")) {
            addState(kind, rest);
            return;
        }
        Matcher named = NAMED.matcher(rest);
        if (!named.matches()) {
            return;
        }
        String name = named.group("name");
        String body = named.group("body");
        switch (kind) {
            case "request", "earlier request" -> {
                int arrow = body.lastIndexOf(" -> ");
                if (arrow > 0) {
                    SortedMap<String, Request> target = kind.equals("request") ? requests : earlierRequests;
                    target.put(
                            name,
                            new Request(
                                    components(body.substring(0, arrow)), TypeUse.parse(body.substring(arrow + 4))));
                }
            }
            case "event" -> events.put(name, components(body));
            case "earlier event" -> earlierEvents.put(name, components(body));
            case "record" -> addOnce(records, name, components(body));
            case "enum" -> addOnce(enums, name, names(body.substring(1, body.length() - 1), ","));
            case "apply" -> {} // to be told from another is all it is for
            case "family" -> addOnce(families, name, names(body.replaceFirst("^ = ", ""), "\\|"));
            default -> throw new AssertionError("no case for the kind " + kind);
        }
    }

    /**
     * A generic record has a line for each of its uses, and types of several classes may have one name. Then nothing can be said of the name.
     */
    private <T> void addOnce(Map<String, T> known, String name, T description) {
        T other = known.putIfAbsent(name, description);
        if (other != null && !other.equals(description)) {
            ambiguous.add(name);
        }
    }

    /** {@code @2 Content}, or {@code  Content}; of earlier ones only the version matters. */
    private void addState(String kind, String rest) {
        Matcher version = VERSIONED.matcher(rest);
        if (version.matches()) {
            String name = owner + (version.group(1) == null ? "" : version.group(1));
            if (kind.equals("state")) {
                states.put(name, TypeUse.parse(version.group(2)));
            } else {
                earlierStates.add(name);
            }
        }
    }

    private static Map<String, TypeUse> components(String text) {
        Map<String, TypeUse> components = new LinkedHashMap<>();
        String list = text.strip();
        if (list.startsWith("(") && list.endsWith(")")) {
            for (String component : TypeUse.split(list.substring(1, list.length() - 1))) {
                int colon = component.indexOf(": ");
                if (colon > 0) {
                    components.put(component.substring(0, colon), TypeUse.parse(component.substring(colon + 2)));
                }
            }
        }
        return Collections.unmodifiableMap(components);
    }

    private static SortedSet<String> names(String text, String separator) {
        SortedSet<String> names = new TreeSet<>();
        for (String name : text.split(separator, -1)) {
            names.add(name.strip());
        }
        return Collections.unmodifiableSortedSet(names);
    }

    /** The name of the entity type. */
    public String owner() {
        return owner;
    }

    /** What they were read from, sorted. */
    public List<String> lines() {
        return List.copyOf(lines);
    }

    /** Whether a type has the name and meaning of a plain value, such as {@code Duration}: the application may have a type of that name. */
    boolean isPlain(TypeUse type) {
        return Plain.isOne(type.name())
                && !records.containsKey(type.name())
                && !enums.containsKey(type.name())
                && !families.containsKey(type.name());
    }

    /** The lines about what is stored, and about everything in it. */
    public List<String> storedLines() {
        SortedSet<String> known = new TreeSet<>();
        events.values().forEach(components -> components.values().forEach(type -> reach(type, known)));
        if (!isEventSourced()) {
            states.values().forEach(type -> reach(type, known));
        }
        return lines.stream().filter(line -> isStored(subject(line), known)).toList();
    }

    private boolean isStored(String subject, SortedSet<String> known) {
        int blank = subject.indexOf(' ');
        return switch (subject.substring(0, Math.max(0, blank))) {
            case "event" -> true;
            case "record", "enum", "family" -> known.contains(subject.substring(blank + 1));
            default -> subject.equals("state") && !isEventSourced();
        };
    }

    private void reach(TypeUse type, SortedSet<String> known) {
        type.arguments().forEach(argument -> reach(argument, known));
        if (known.add(type.name())) {
            records.getOrDefault(type.name(), Map.of()).values().forEach(component -> reach(component, known));
            families.getOrDefault(type.name(), Collections.emptySortedSet())
                    .forEach(member -> reach(new TypeUse(member, List.of()), known));
        }
    }

    /** Whether entities of the type store events. */
    public boolean isEventSourced() {
        return !events.isEmpty();
    }

    /** Whether entities of the type store anything. */
    public boolean isStored() {
        return !states.isEmpty();
    }

    /** The plain names of what is stored in a version that {@code reader} cannot read, though it stores an earlier one. */
    public List<String> newVersions(Forms reader) {
        SortedSet<String> names = new TreeSet<>();
        SortedSet<String> known = new TreeSet<>();
        reader.events.keySet().forEach(name -> known.add(plain(name)));
        events.keySet().stream()
                .filter(name -> reader.readableEvent(name) == null && known.contains(plain(name)))
                .forEach(name -> names.add(plain(name)));
        boolean isSameState = states.keySet().equals(reader.states.keySet());
        if (!isEventSourced() && reader.isStored() && !isSameState) {
            names.add(owner);
        }
        return List.copyOf(names);
    }

    /** The name without its version. */
    public static String plain(String name) {
        return name.replaceFirst("@\\d+$", "");
    }

    SortedMap<String, Request> requests() {
        return requests;
    }

    /** The names of the requests that this release accepts, including those that it upcasts. */
    public SortedSet<String> readableRequests() {
        SortedSet<String> names = new TreeSet<>(requests.keySet());
        names.addAll(earlierRequests.keySet());
        return names;
    }

    /** The form in which a request is read; null if this release neither handles nor upcasts it. */
    @Nullable
    Request readableRequest(String name) {
        Request present = requests.get(name);
        return present == null ? earlierRequests.get(name) : present;
    }

    /** Whether this is the protocol of a workflow. */
    public boolean isWorkflow() {
        return requests.containsKey("Workflow.Start");
    }

    /** What is written, by its stored name. */
    SortedMap<String, Map<String, TypeUse>> events() {
        return events;
    }

    /** What is written, by its stored name. */
    SortedMap<String, TypeUse> states() {
        return states;
    }

    /** The components of a stored event in the form that is read; null if it cannot be read. */
    @Nullable
    Map<String, TypeUse> readableEvent(String name) {
        Map<String, TypeUse> present = events.get(name);
        return present == null ? earlierEvents.get(name) : present;
    }

    boolean readsEarlierState(String name) {
        return earlierStates.contains(name);
    }

    /** The components of a record; null if there is none of the name, or more than one. */
    @Nullable
    Map<String, TypeUse> record(String name) {
        return ambiguous.contains(name) ? null : records.get(name);
    }

    /** The constants of an enum; null if there is none of the name, or more than one. */
    @Nullable
    SortedSet<String> constants(String name) {
        return ambiguous.contains(name) ? null : enums.get(name);
    }

    /** The members of a sealed family; null if there is none of the name, or more than one. */
    @Nullable
    SortedSet<String> family(String name) {
        return ambiguous.contains(name) ? null : families.get(name);
    }
}
