package dev.muster.runtime.view;

import dev.muster.membership.wire.InvalidInputException;
import dev.muster.persistence.view.ViewStore;
import dev.muster.persistence.view.ViewStore.Answer;
import dev.muster.persistence.view.ViewStore.Hit;
import dev.muster.persistence.view.ViewStore.Range;
import dev.muster.runtime.ViewPage;
import dev.muster.runtime.ViewQuery;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A validated request for one page. It reads one row more than it returns, which shows whether a next page exists. */
record PageRequest(QueryPlan plan, String token, List<Range> ranges, int size) {
    static PageRequest of(QueryPlan plan, String token, int size) {
        if (size < 1 || size > ViewQuery.MAX_PAGE_SIZE) {
            throw new InvalidInputException(
                    "the size of a page must be between 1 and " + ViewQuery.MAX_PAGE_SIZE + ", was " + size);
        }
        return new PageRequest(plan, token, plan.rangesAfter(token), size);
    }

    CompletableFuture<Optional<Answer<List<Hit>>>> scan(ViewStore store, long table) {
        return store.scan(table, plan.index(), ranges, plan.isDescending(), size + 1);
    }

    /** Decodes the rows, which runs the constructor of the row class. */
    <R> ViewPage<R> toPage(ViewDefinition<R> view, Answer<List<Hit>> answer) {
        List<Hit> hits = answer.value();
        return new ViewPage<>(
                hits.stream()
                        .limit(size)
                        .map(hit -> RowCodec.decodeRow(view, hit.body()))
                        .toList(),
                hits.size() > size ? Optional.of(plan.tokenAt(hits.get(size - 1).position())) : Optional.empty(),
                answer.problemCount());
    }

    /** Returns a text that is equal for equal requests. */
    String describe() {
        return plan.describe() + " " + token + " " + size;
    }
}
