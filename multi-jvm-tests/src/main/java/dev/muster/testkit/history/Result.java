package dev.muster.testkit.history;

import dev.muster.membership.marker.Internal;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The immutable result of a successful operation. */
public sealed interface Result extends Serializable {

    /** Returns the tokens that represent this result in a transcript's text and in the evidence of a verdict. */
    @Internal
    List<String> words();

    /** The result of an update that returns no value. */
    record Done() implements Result {
        @Override
        @Internal
        public List<String> words() {
            return List.of("done");
        }
    }

    /** The value that a counter read returned. */
    record Count(long value) implements Result {
        @Override
        @Internal
        public List<String> words() {
            return List.of("count", Long.toString(value));
        }
    }

    /**
     * The elements that a set read returned.
     *
     * @param elements the elements, each at most 1,024 characters long
     */
    record Elements(SortedSet<String> elements) implements Result {
        /** Creates the result with an immutable copy of {@code elements}. */
        public Elements {
            elements.forEach(element -> HistoryLimits.requireValue("element", element));
            elements = Collections.unmodifiableSortedSet(new TreeSet<>(elements));
        }

        @Override
        @Internal
        public List<String> words() {
            List<String> words = new ArrayList<>(elements.size() + 1);
            words.add("elements");
            words.addAll(elements);
            return words;
        }
    }

    /**
     * The value that a register read returned.
     *
     * @param value the value, or null if the register is absent
     */
    record Value(@Nullable String value) implements Result {
        /** Creates the result. The value must have at most 1,024 characters. */
        public Value {
            HistoryLimits.requireValue("value", value == null ? "" : value);
        }

        @Override
        @Internal
        public List<String> words() {
            return value == null ? List.of("absent") : List.of("value", value);
        }
    }

    /** A compare-and-set found the expected value and wrote the new one. */
    record Swapped() implements Result {
        @Override
        @Internal
        public List<String> words() {
            return List.of("swapped");
        }
    }

    /** A compare-and-set found a different value and wrote nothing. */
    record Mismatch() implements Result {
        @Override
        @Internal
        public List<String> words() {
            return List.of("mismatch");
        }
    }
}
