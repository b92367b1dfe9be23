package dev.muster.runtime.api;

import dev.muster.entityapi.json.ProblemType;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts the responses of a node's HTTP API. Thread safe. */
final class ApiCounters {
    private final LongAdder successes = new LongAdder();
    private final Map<ProblemType, LongAdder> problems = new EnumMap<>(ProblemType.class);

    ApiCounters() {
        for (ProblemType type : ProblemType.values()) {
            problems.put(type, new LongAdder());
        }
    }

    void countSuccess() {
        successes.increment();
    }

    void countProblem(ProblemType type) {
        Objects.requireNonNull(problems.get(type)).increment();
    }

    /** Returns the counts for {@code ok} and for each problem type, such as {@code key_reused}. */
    Map<String, Long> callsByResult() {
        Map<String, Long> counts = new TreeMap<>();
        counts.put("ok", successes.sum());
        problems.forEach((type, count) -> counts.put(type.name().toLowerCase(Locale.ROOT), count.sum()));
        return counts;
    }
}
