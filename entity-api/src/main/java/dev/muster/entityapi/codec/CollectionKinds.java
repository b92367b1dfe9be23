package dev.muster.entityapi.codec;

import java.nio.CharBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The parsed text of one of the {@link CollectionNotes}: the kind of a collection, and those of its contents.
 *
 * <pre>
 * kinds = [ letter [ kinds | "(" run { "," run } ")" ] ]
 * run   = [ count ] kinds
 * </pre>
 *
 * @param runs the kinds of the contents, in their order. A single run applies to any number of contents
 */
record CollectionKinds(char letter, List<Run> runs) {
    static final char ORDINARY = '-';
    static final CollectionKinds NONE = new CollectionKinds(ORDINARY, List.of());

    record Run(int count, CollectionKinds kinds) {}

    /** Returns the text for contents that differ in their kinds. */
    static String formatRuns(List<String> contents) {
        StringBuilder text = new StringBuilder("(");
        int start = 0;
        for (int end = 1; end <= contents.size(); end++) {
            if (end == contents.size() || !contents.get(end).equals(contents.get(start))) {
                text.append(end - start > 1 ? String.valueOf(end - start) : "")
                        .append(contents.get(start))
                        .append(end == contents.size() ? ')' : ',');
                start = end;
            }
        }
        return text.toString();
    }

    /** Ignores the rest of a text from the first character that does not fit, such as padding. */
    static CollectionKinds parse(String text) {
        return parse(CharBuffer.wrap(text), 0);
    }

    private static CollectionKinds parse(CharBuffer in, int depth) {
        if (!isNext(in, "-seuiS") || depth > WireCodec.MAX_NESTING_DEPTH) {
            return NONE;
        }
        char letter = in.get();
        if (!isNext(in, "(")) {
            return new CollectionKinds(letter, List.of(new Run(1, parse(in, depth + 1))));
        }
        List<Run> runs = new ArrayList<>();
        do {
            in.get();
            int count = 0;
            while (isNext(in, "0123456789")) {
                count = 10 * count + (in.get() - '0');
            }
            runs.add(new Run(Math.max(count, 1), parse(in, depth + 1)));
        } while (isNext(in, ","));
        if (isNext(in, ")")) {
            in.get();
        }
        return new CollectionKinds(letter, runs);
    }

    private static boolean isNext(CharBuffer in, String characters) {
        return in.hasRemaining() && characters.indexOf(in.charAt(0)) >= 0;
    }

    boolean describesContents() {
        return runs.stream().anyMatch(run -> !run.kinds().runs().isEmpty());
    }

    /** Returns the kinds of each content. All are ordinary if the note describes another number of them. */
    List<CollectionKinds> ofContents(int size) {
        if (runs.size() == 1) {
            return Collections.nCopies(size, runs.get(0).kinds());
        } else if (runs.stream().mapToLong(Run::count).sum() != size) {
            return Collections.nCopies(size, NONE);
        }
        List<CollectionKinds> all = new ArrayList<>(size);
        runs.forEach(run -> all.addAll(Collections.nCopies(run.count(), run.kinds())));
        return all;
    }
}
