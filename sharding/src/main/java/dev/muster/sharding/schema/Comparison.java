package dev.muster.sharding.schema;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.schema.Finding.Severity;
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

/** What one release cannot read of what another one writes, for one entity type. Not thread safe. */
@Pure
public final class Comparison {
    private static final String NEXT_VERSION =
            "keep the record as it was under another class name with @Wire(\"%s\"), give the new one the next version,"
                    + " and say what becomes of the old one with %s(...), and of the new one with %s(...), so that it can be"
                    + " stored before all members are of this release";

    private final Forms writer;
    private final Forms reader;
    private final Predicate<String> isDeliberate;
    private final List<Finding> findings = new ArrayList<>();
    private final Set<String> compared = new HashSet<>();

    /** Whether the reader has ignored a component, which is harmless in an event but makes it refuse a request. */
    private boolean hasUnreadComponent;

    /**
     * Between two releases.
     *
     * @param isDeliberate whether a new component of that name surely has not taken the place of another one
     */
    public Comparison(Forms writer, Forms reader, Predicate<String> isDeliberate) {
        this.writer = writer;
        this.reader = reader;
        this.isDeliberate = isDeliberate;
    }

    /** What of the stored events and states the reader would lose. States that are computed from events do not count. */
    public List<Finding> stored() {
        findings.clear();
        compared.clear();
        if (writer.isStored() && (!reader.isStored() || writer.isEventSourced() != reader.isEventSourced())) {
            add(
                    Severity.ALL,
                    "its entities are stored by their " + (writer.isEventSourced() ? "events" : "state")
                            + ", which this release would not look for",
                    "give the new class another name, and let it ask the old one for what it needs");
            return List.copyOf(findings);
        }
        writer.events().forEach((name, components) -> {
            Map<String, TypeUse> readable = reader.readableEvent(name);
            if (readable == null) {
                add(
                        Severity.ALL,
                        "the event " + name + " is stored, and cannot be read",
                        "if its record was renamed, write @Wire(\"" + Forms.plain(name)
                                + "\") at the new one; otherwise keep the record, and say with upcast(...) what it means today");
            } else {
                record(new Place("the event " + name, cure(name, "upcast")), components, readable);
            }
        });
        if (!writer.isEventSourced()) {
            writer.states().forEach(this::state);
        }
        return List.copyOf(findings);
    }

    /**
     * What of the writer's requests the reader cannot read. Those that it does not know at all do not count, unless they have probably been renamed.
     */
    public List<Finding> requests() {
        forEachRequest((name, written, read) -> record(
                new Place("the request " + name, "give the new request a name of its own"),
                written.components(),
                read.components()));
        writer.requests().forEach((name, request) -> {
            if (reader.readableRequest(name) == null && !request.components().isEmpty()) {
                successor(writer.requests(), request, reader.requests())
                        .ifPresent(successor -> add(
                                Severity.SOME,
                                "the request " + name + " is not known, and " + successor + " is new",
                                "if it was renamed, write @Wire(\"" + name + "\") at " + successor
                                        + "; if not, write @Wire(\"" + successor + "\") there"));
            }
        });
        return List.copyOf(findings);
    }

    /** What of the writer's replies the reader cannot read, where it knows the request. */
    public List<Finding> replies() {
        forEachRequest((name, written, read) -> value(
                new Place("the reply to " + name, "give the new request a name of its own"),
                written.reply(),
                read.reply()));
        return List.copyOf(findings);
    }

    /** Whether the reader accepts every value of a request that the writer may have stored. False if either does not have the request. */
    public boolean readsEveryRequest(String name) {
        Forms.Request written = writer.readableRequest(name);
        Forms.Request read = reader.readableRequest(name);
        if (written == null || read == null) {
            return false;
        }
        findings.clear();
        compared.clear();
        hasUnreadComponent = false;
        record(new Place("the request " + name, ""), written.components(), read.components());
        return findings.isEmpty() && !hasUnreadComponent;
    }

    /** Whether the reader decodes every reply to a request that the writer may have stored. True if either does not have the request. */
    public boolean readsEveryReply(String name) {
        Forms.Request written = writer.readableRequest(name);
        Forms.Request read = reader.readableRequest(name);
        findings.clear();
        compared.clear();
        if (written != null && read != null) {
            value(new Place("the reply to " + name, ""), written.reply(), read.reply());
        }
        return findings.isEmpty();
    }

    private interface Requests {
        void compare(String name, Forms.Request written, Forms.Request read);
    }

    private void forEachRequest(Requests requests) {
        findings.clear();
        compared.clear();
        for (String name : writer.readableRequests()) {
            Forms.Request written = writer.readableRequest(name);
            Forms.Request read = reader.readableRequest(name);
            if (written != null && read != null) {
                requests.compare(name, written, read);
            }
        }
    }

    private void state(String name, TypeUse type) {
        TypeUse present = reader.states().get(name);
        if (present != null) {
            value(new Place("the state", cure(reader.owner(), "upcastState")), type, present);
        } else if (!reader.readsEarlierState(name)) {
            add(
                    Severity.ALL,
                    "the state is stored as " + type + ", and cannot be read",
                    "declare upcastState(...) for it");
        }
    }

    private static String cure(String name, String upcast) {
        return NEXT_VERSION.formatted(Forms.plain(name), upcast, upcast.replace("up", "down"));
    }

    /** Where a value stands, in words, and what helps if it cannot be read. */
    private record Place(String words, String cure) {
        Place component(String name) {
            return new Place("component " + name + " of " + words, cure);
        }
    }

    private void record(Place place, Map<String, TypeUse> written, Map<String, TypeUse> read) {
        read.forEach((name, type) -> {
            TypeUse source = written.get(name);
            if (type.isRequired() && (source == null || source.isNullable())) {
                add(
                        source == null ? Severity.ALL : Severity.SOME,
                        place.component(name).words() + (source == null ? " is not written" : " may be written as null")
                                + ", and is read as a non-null property without a default",
                        "give it a default, or make it nullable");
            }
        });
        written.forEach((name, type) -> {
            TypeUse present = read.get(name);
            if (present != null) {
                value(place.component(name), type, present);
            } else {
                hasUnreadComponent = true;
                successor(written, type, read)
                        .ifPresent(successor -> add(
                                Severity.SOME,
                                "component " + name + " of " + place.words() + " is not read, and " + successor
                                        + " is new",
                                "if it was renamed, write @Wire(\"" + name + "\") before " + successor
                                        + "; if not, write @Wire(\"" + successor + "\") there"));
            }
        });
    }

    /** What is new and has the same form may be the old one under another name. */
    private <T> Optional<String> successor(Map<String, T> written, T form, Map<String, T> read) {
        return read.entrySet().stream()
                .filter(component -> !written.containsKey(component.getKey()))
                .filter(component -> !isDeliberate.test(component.getKey()))
                .filter(component -> component.getValue().equals(form))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private void value(Place place, TypeUse written, TypeUse read) {
        if (written.isBytes() && read.isBytes()) {
            return;
        }
        if (writer.isPlain(written) && reader.isPlain(read)) {
            Plain.severity(written.name(), read.name()).ifPresent(severity -> changed(place, severity, written, read));
        } else if (written.isSequence() && read.isSequence()) {
            value(place, written.arguments().get(0), read.arguments().get(0));
        } else if (written.isMap() && read.isMap()) {
            value(place, written.arguments().get(0), read.arguments().get(0));
            value(place, written.arguments().get(1), read.arguments().get(1));
        } else if (compared.add(place.cure() + written + " " + read)) {
            structure(place, written, read);
        }
    }

    private void structure(Place place, TypeUse written, TypeUse read) {
        Map<String, TypeUse> from = writer.record(written.name());
        Map<String, TypeUse> to = reader.record(read.name());
        SortedSet<String> fromNames = names(writer, written);
        SortedSet<String> toNames = names(reader, read);
        if (from != null && to != null) {
            record(new Place(written.name() + " in " + place.words(), place.cure()), from, to);
        } else if (fromNames != null && toNames != null) {
            SortedSet<String> gone = new TreeSet<>(fromNames);
            gone.removeAll(toNames);
            if (!gone.isEmpty()) {
                add(
                        Severity.SOME,
                        String.join(", ", gone) + " of " + written + ", which " + place.words()
                                + " may have, cannot be read",
                        "keep it, or " + place.cure());
            }
            members(place, written, read, toNames);
        } else if (writer.constants(written.name()) == null || !read.name().equals("String")) {
            boolean isKnown = from != null || fromNames != null || writer.isPlain(written) || hasArguments(written);
            boolean isReadable = to != null || toNames != null || reader.isPlain(read) || hasArguments(read);
            if (isKnown && isReadable) {
                changed(place, Severity.ALL, written, read);
            }
        }
    }

    private void members(Place place, TypeUse written, TypeUse read, SortedSet<String> known) {
        SortedSet<String> family = writer.family(written.name());
        if (family == null || reader.family(read.name()) == null) {
            return;
        }
        for (String member : family) {
            if (known.contains(member)) {
                value(place, new TypeUse(member, List.of()), new TypeUse(member, List.of()));
            }
        }
    }

    private static boolean hasArguments(TypeUse type) {
        return !type.arguments().isEmpty();
    }

    private static @Nullable SortedSet<String> names(Forms forms, TypeUse type) {
        SortedSet<String> constants = forms.constants(type.name());
        return constants == null ? forms.family(type.name()) : constants;
    }

    private void changed(Place place, Severity severity, TypeUse written, TypeUse read) {
        String loss = severity == Severity.ALL ? "" : ", which cannot hold every value";
        add(severity, place.words() + " is written as " + written + " and read as " + read + loss, place.cure());
    }

    private void add(Severity severity, String sentence, String cure) {
        findings.add(new Finding(severity, sentence, cure));
    }
}
