package dev.muster.runtime.generator;

import dev.muster.persistence.EntityEvent;
import dev.muster.persistence.reading.JournalGenerations;
import dev.muster.runtime.consumer.EntityErasure;
import dev.muster.runtime.generator.Action.Site;
import dev.muster.runtime.generator.Action.Trouble;
import dev.muster.runtime.generator.Interpreter.Mark;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletionStage;

/**
 * A general consumer of {@link Journaled} that handles erasures, and its rules. It keeps a row for each event, and an
 * erasure deletes all rows of the id without looking at them. It must end with no erased row, and with every other.
 */
final class ProjectionModel {
    private final Model model;
    private final ActionGenerator random;
    private final Map<String, NavigableSet<Long>> rowsById = new HashMap<>();
    private final Map<String, Long> erasedUpTo = new HashMap<>();
    private final Map<String, Long> gapUpTo = new HashMap<>();
    private final Map<String, Trouble> troubleByKey = new HashMap<>();
    private final Map<String, Integer> callsByKey = new HashMap<>();

    ProjectionModel(Model model, ActionGenerator random) {
        this.model = model;
        this.random = random;
    }

    static boolean isEnabled(ActionGenerator random) {
        return random.has(Feature.CONSUMERS) && random.has(Feature.ERASURE);
    }

    CompletionStage<?> write(EntityEvent<Mark> event) {
        String id = event.entityId();
        model.require(
                event.sequenceNr() / JournalGenerations.SPAN
                        == erasedUpTo.getOrDefault(id, 0L) / JournalGenerations.SPAN,
                "An event must arrive between the erasures that surround it",
                event.key());
        if (event.isGap()) {
            model.require(random.has(Feature.FEW_KEPT_EVENTS), "An erasure must not appear as a gap", event.key());
            gapUpTo.merge(id, event.sequenceNr(), Math::max);
        } else {
            rowsOf(id).add(event.sequenceNr());
        }
        return finishCall(event.key(), event.sequenceNr());
    }

    CompletionStage<?> erase(EntityErasure erasure) {
        String id = erasure.entityId();
        model.require(
                erasure.sequenceNr() <= generationStart(model.entity(new Address(true, id))),
                "A consumer must see only committed erasures",
                erasure);
        model.require(
                rowsOf(id).higher(erasure.sequenceNr()) == null,
                "An erasure must not follow an event of the next generation",
                erasure);
        model.countIf(!rowsOf(id).isEmpty(), RarePath.PROJECTION_ERASED_ROWS);
        model.countIf(callsByKey.containsKey(erasure.key()), RarePath.PROJECTION_SAW_ERASURE_AGAIN);
        CompletionStage<?> call = finishCall(erasure.key(), erasure.sequenceNr());
        rowsOf(id).clear();
        erasedUpTo.merge(id, erasure.sequenceNr(), Math::max);
        return call;
    }

    private CompletionStage<?> finishCall(String key, long sequenceNr) {
        Trouble trouble = troubleByKey.computeIfAbsent(key, absent -> random.trouble(List.of(Site.HANDLER)));
        if (trouble.strikes(callsByKey.merge(key, 1, Integer::sum) - 1, model.isRepaired())) {
            model.throwPlannedFailure();
        }
        // Some calls are so slow that the share reads the following events again.
        boolean isSlow = random.has(Feature.SLOW_HANDLERS) && sequenceNr % 7 == 1;
        return model.completeAfter(Duration.ofMillis(isSlow ? 6000 : 10), key);
    }

    /** Describes the rows that must still be deleted or written. */
    List<String> differences() {
        List<String> differences = new ArrayList<>();
        for (EntityModel source : isEnabled(random) ? model.entities() : List.<EntityModel>of()) {
            if (!source.address.isEventSourced()) {
                continue;
            }
            String id = source.address.id();
            long start = generationStart(source);
            if (rowsOf(id).lower(start) != null || erasedUpTo.getOrDefault(id, 0L) < start) {
                differences.add("the erasure " + id + "#" + start);
            }
            source.events.tailMap(Math.max(start, gapUpTo.getOrDefault(id, 0L)), false).keySet().stream()
                    .filter(sequenceNr -> !rowsOf(id).contains(sequenceNr))
                    .forEach(sequenceNr -> differences.add("the row " + id + "#" + sequenceNr));
        }
        return differences;
    }

    private static long generationStart(EntityModel source) {
        return source.erasedAtNr;
    }

    private NavigableSet<Long> rowsOf(String id) {
        return rowsById.computeIfAbsent(id, absent -> new TreeSet<>());
    }
}
