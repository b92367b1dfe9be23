package dev.muster.sharding.release;

import dev.muster.membership.wire.Pure;
import dev.muster.sharding.codec.OtherRelease;
import dev.muster.sharding.codec.TypeProtocol;
import dev.muster.sharding.schema.Comparison;
import dev.muster.sharding.schema.Finding;
import dev.muster.sharding.schema.Forms;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * In which forms entities are stored, as the store itself says: whatever is written must be readable by the release that it names. Immutable.
 *
 * <p>A node reads it before it joins. A release that would lose something is refused. One that differs writes only what the contract can read, until
 * all members are of that release; then the contract is {@linkplain #settledBy settled} anew.
 *
 * @param types by the name of the entity type
 * @param steps by the name of the workflow; only for a warning, so a release that does not know them may drop them
 * @param absent the types that the contract's release does not host: those that a newer release is introducing, and those that were dropped
 * @param joined the protocols of the other releases that have joined since the contract was settled, by protocol hash. Members check the
 *     requests that they store against these. An older version of Muster drops this and {@code absent} when it rewrites the contract
 */
@Pure
public record Contract(
        SortedMap<String, Terms> types,
        SortedMap<String, StepNames> steps,
        SortedSet<String> absent,
        SortedMap<String, List<String>> joined) {
    /** Of a store that says nothing yet. */
    public static final Contract NONE = new Contract(Collections.emptySortedMap());

    /** A type that shares so much of its lines with a missing one has probably been renamed. */
    private static final double SIMILAR = 0.5;

    public Contract {
        types = Collections.unmodifiableSortedMap(new TreeMap<>(types));
        steps = Collections.unmodifiableSortedMap(new TreeMap<>(steps));
        absent = Collections.unmodifiableSortedSet(new TreeSet<>(absent));
        joined = Collections.unmodifiableSortedMap(new TreeMap<>(joined));
    }

    /** One that knows no steps. */
    public Contract(SortedMap<String, Terms> types) {
        this(types, Collections.emptySortedMap(), Collections.emptySortedSet(), Collections.emptySortedMap());
    }

    /**
     * For one entity type.
     *
     * @param present the protocol that must be able to read what is written
     * @param former what releases before it have stored in another form, which may still be there
     * @param isContested whether another release serves, or has served since
     */
    public record Terms(List<String> present, List<List<String>> former, boolean isContested) {
        public Terms {
            present = List.copyOf(present);
            former = List.copyOf(former);
        }

        Terms contested() {
            return new Terms(present, former, true);
        }

        /** What replaces this once all members have these lines. */
        Terms replacedBy(List<String> lines) {
            if (present.equals(lines)) {
                return new Terms(present, former, false);
            }
            List<String> stored = storedLines(present);
            List<List<String>> all = new ArrayList<>(former);
            if (!stored.equals(storedLines(lines)) && !all.contains(stored)) {
                all.add(stored);
            }
            return new Terms(lines, all, false);
        }

        private static List<String> storedLines(List<String> lines) {
            return Forms.parse(lines).values().stream()
                    .flatMap(forms -> forms.storedLines().stream())
                    .toList();
        }
    }

    /** Why entities of these types must not be served from this store, a sentence each; none if nothing would be lost. */
    public List<String> losses(Collection<TypeProtocol> protocols) {
        List<String> losses = new ArrayList<>();
        for (TypeProtocol protocol : protocols) {
            Terms terms = types.get(protocol.name());
            if (terms == null) {
                renamed(protocol, protocols).ifPresent(losses::add);
            } else {
                Set<String> sentences = new LinkedHashSet<>();
                lost(terms.present(), protocol, protocol.statedNames()::contains)
                        .forEach(sentences::add);
                terms.former()
                        .forEach(replaced ->
                                lost(replaced, protocol, name -> true).forEach(sentences::add));
                losses.addAll(sentences);
            }
        }
        return losses;
    }

    /** Which steps stored workflows of these types may be at, or have to undo, though they are gone; a sentence for each type. */
    List<String> missingSteps(Collection<TypeProtocol> protocols) {
        List<String> sentences = new ArrayList<>();
        for (TypeProtocol protocol : protocols) {
            List<String> missing =
                    steps.getOrDefault(protocol.name(), StepNames.NONE).missingIn(protocol.steps());
            if (!missing.isEmpty()) {
                sentences.add(protocol.name() + ": this release does not have the steps " + missing
                        + " of the one before; workflows that are at one of them, or have to undo it, are stuck until"
                        + " a release has it again or a person skips it");
            }
        }
        return sentences;
    }

    private static List<String> lost(List<String> lines, TypeProtocol protocol, Predicate<String> isDeliberate) {
        Forms writer = Forms.parse(lines).get(protocol.name());
        return writer == null
                ? List.of()
                : new Comparison(writer, protocol.forms(), isDeliberate)
                        .stored().stream()
                                .map(Finding::toString)
                                .map(finding -> protocol.name() + ": " + finding)
                                .toList();
    }

    /** An unknown type that looks like one that is gone. */
    private Optional<String> renamed(TypeProtocol protocol, Collection<TypeProtocol> all) {
        if (protocol.isNamed() || !protocol.forms().isStored()) {
            return Optional.empty();
        }
        Set<String> known = new HashSet<>(all.stream().map(TypeProtocol::name).toList());
        return types.entrySet().stream()
                .filter(type -> !known.contains(type.getKey()))
                .filter(type -> isSimilar(
                        type.getKey(),
                        type.getValue().present(),
                        protocol.name(),
                        protocol.forms().lines()))
                .map(type -> protocol.name() + " is new, and looks like " + type.getKey()
                        + ", whose entities are stored and would not be found; if it was renamed, write @Wire(\""
                        + type.getKey() + "\") at the class; if not, write @Wire(\"" + protocol.name() + "\") there")
                .findFirst();
    }

    private static boolean isSimilar(String name, List<String> lines, String otherName, List<String> otherLines) {
        Set<String> common = without(name, lines);
        common.retainAll(without(otherName, otherLines));
        return common.size() >= SIMILAR * Math.min(lines.size(), otherLines.size());
    }

    private static Set<String> without(String owner, List<String> lines) {
        return new HashSet<>(
                lines.stream().map(line -> line.substring(owner.length())).toList());
    }

    /** The same once these types are served, by members that may not be the only ones. */
    public Contract joinedBy(Collection<TypeProtocol> protocols) {
        SortedMap<String, StepNames> nextSteps = new TreeMap<>(steps);
        SortedMap<String, Terms> next = new TreeMap<>(types);
        SortedSet<String> nextAbsent = new TreeSet<>(absent);
        for (TypeProtocol protocol : stored(protocols)) {
            if (!types.isEmpty() && !types.containsKey(protocol.name())) {
                nextAbsent.add(protocol.name());
            }
            List<String> lines = protocol.forms().lines();
            next.merge(
                    protocol.name(),
                    new Terms(lines, List.of(), false),
                    (terms, own) -> terms.present().equals(lines) ? terms : terms.contested());
            StepNames before = steps.getOrDefault(protocol.name(), StepNames.NONE);
            if (!protocol.steps().isEmpty()) {
                nextSteps.put(protocol.name(), before.joinedBy(protocol.steps()));
            }
        }
        return new Contract(next, nextSteps, nextAbsent, joined);
    }

    /** Adds the protocol of a joining release, unless it is the contract's own. */
    Contract withRelease(String protocolHash, Collection<TypeProtocol> protocols) {
        if (isSettledFor(protocols)) {
            return this;
        }
        SortedMap<String, List<String>> next = new TreeMap<>(joined);
        next.put(protocolHash, linesOf(formsOf(protocols)));
        return new Contract(types, steps, absent, next);
    }

    /** Whether these are exactly the stored types of the contract's release, in the same forms. */
    boolean isSettledFor(Collection<TypeProtocol> protocols) {
        return linesOf(hosted()).equals(linesOf(formsOf(protocols)));
    }

    /**
     * The releases that have to read the requests that a node with these types stores: the contract's own, which may come back, and those of the
     * current members.
     *
     * @param memberHashes the protocol hashes of the members that differ from this node
     */
    List<OtherRelease> otherReleases(Collection<TypeProtocol> protocols, Collection<String> memberHashes) {
        SortedMap<String, Forms> own = formsOf(protocols);
        List<OtherRelease> others = new ArrayList<>();
        if (!isSettledFor(protocols)) {
            others.add(new OtherRelease(own, hosted()));
        }
        joined.forEach((hash, lines) -> {
            if (memberHashes.contains(hash)) {
                others.add(new OtherRelease(own, Forms.parse(lines)));
            }
        });
        return others;
    }

    /**
     * The protocols in which pending requests to a type may have been stored. Every release stores only what the contract's release can read, but
     * that says nothing about an absent type, so for such a type each release that has joined counts.
     */
    public List<Forms> requestWritersOf(String typeName) {
        List<Forms> writers = new ArrayList<>(readerOf(typeName).stream().toList());
        if (absent.contains(typeName)) {
            joined.values().stream()
                    .map(lines -> Forms.parse(lines).get(typeName))
                    .filter(Objects::nonNull)
                    .forEach(writers::add);
        }
        return writers;
    }

    /** The stored types of the contract's release. */
    private SortedMap<String, Forms> hosted() {
        return Forms.parse(types.entrySet().stream()
                .filter(type -> !absent.contains(type.getKey()))
                .flatMap(type -> type.getValue().present().stream())
                .toList());
    }

    private static SortedMap<String, Forms> formsOf(Collection<TypeProtocol> protocols) {
        SortedMap<String, Forms> forms = new TreeMap<>();
        stored(protocols).forEach(protocol -> forms.put(protocol.name(), protocol.forms()));
        return forms;
    }

    private static List<String> linesOf(SortedMap<String, Forms> types) {
        return types.values().stream().flatMap(forms -> forms.lines().stream()).toList();
    }

    /** The same once all members serve these types in the same form. */
    public Contract settledBy(Collection<TypeProtocol> protocols) {
        SortedMap<String, Terms> next = new TreeMap<>(types);
        for (TypeProtocol protocol : stored(protocols)) {
            List<String> lines = protocol.forms().lines();
            next.compute(
                    protocol.name(),
                    (name, terms) -> terms == null ? new Terms(lines, List.of(), false) : terms.replacedBy(lines));
        }
        SortedSet<String> nextAbsent = new TreeSet<>(next.keySet());
        nextAbsent.removeAll(formsOf(protocols).keySet());
        return new Contract(next, steps, nextAbsent, Collections.emptySortedMap());
    }

    private static List<TypeProtocol> stored(Collection<TypeProtocol> protocols) {
        return protocols.stream()
                .filter(protocol -> protocol.forms().isStored())
                .toList();
    }

    /** What must be able to read what entities of a type write; none if the contract does not know the type. */
    public Optional<Forms> readerOf(String typeName) {
        return Optional.ofNullable(types.get(typeName))
                .flatMap(terms ->
                        Optional.ofNullable(Forms.parse(terms.present()).get(typeName)));
    }

    /**
     * As lines of text: what is present begins with {@code =}, what the n-th former release has stored with n and a blank, steps with {@code >},
     * an absent type with {@code -}, and the protocol of a joined release with {@code +} and its hash.
     */
    public List<String> toText() {
        List<String> text = new ArrayList<>();
        for (Map.Entry<String, Terms> type : types.entrySet()) {
            Terms terms = type.getValue();
            terms.present().forEach(line -> text.add("= " + line));
            for (int number = 0; number < terms.former().size(); number++) {
                String mark = number + " ";
                terms.former().get(number).forEach(line -> text.add(mark + line));
            }
            if (terms.isContested()) {
                text.add("? " + type.getKey());
            }
        }
        steps.forEach((name, names) -> text.add("> " + name + " " + names.toText()));
        absent.forEach(name -> text.add("- " + name));
        joined.forEach((hash, lines) -> lines.forEach(line -> text.add("+" + hash + " " + line)));
        return text;
    }

    /** Reads what {@link #toText} makes; passes over what a later release may have added. */
    public static Contract ofText(List<String> text) {
        SortedMap<String, List<String>> present = new TreeMap<>();
        SortedMap<String, SortedMap<Integer, List<String>>> former = new TreeMap<>();
        Set<String> contested = new HashSet<>();
        SortedMap<String, StepNames> steps = new TreeMap<>();
        SortedSet<String> absent = new TreeSet<>();
        SortedMap<String, List<String>> joined = new TreeMap<>();
        for (String line : text) {
            int blank = line.indexOf(' ');
            String mark = line.substring(0, Math.max(0, blank));
            String rest = line.substring(blank + 1);
            String owner = rest.split(" ", 2)[0];
            if (mark.equals("=")) {
                present.computeIfAbsent(owner, name -> new ArrayList<>()).add(rest);
            } else if (mark.equals("?")) {
                contested.add(owner);
            } else if (mark.equals("-")) {
                absent.add(owner);
            } else if (mark.startsWith("+")) {
                joined.computeIfAbsent(mark.substring(1), hash -> new ArrayList<>())
                        .add(rest);
            } else if (mark.equals(">")) {
                steps.put(owner, StepNames.ofText(rest.substring(owner.length() + 1)));
            } else if (mark.matches("\\d{1,9}")) {
                former.computeIfAbsent(owner, name -> new TreeMap<>())
                        .computeIfAbsent(Integer.parseInt(mark), number -> new ArrayList<>())
                        .add(rest);
            }
        }
        SortedMap<String, Terms> types = new TreeMap<>();
        present.forEach((name, lines) -> types.put(
                name,
                new Terms(
                        lines,
                        new ArrayList<>(former.getOrDefault(name, Collections.emptySortedMap())
                                .values()),
                        contested.contains(name))));
        return new Contract(types, steps, absent, joined);
    }
}
