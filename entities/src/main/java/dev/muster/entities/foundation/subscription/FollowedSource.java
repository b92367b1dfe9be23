package dev.muster.entities.foundation.subscription;

import java.util.concurrent.Flow;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * A publisher that an entity follows, with the functions that turn its elements and its failure into requests.
 *
 * @param isBaseline tests whether the first element results from subscribing alone, so that it reports no change
 */
public record FollowedSource<T>(
        Flow.Publisher<T> publisher,
        Function<? super T, ?> request,
        Function<? super Throwable, ?> onFailure,
        Predicate<? super T> isBaseline) {}
