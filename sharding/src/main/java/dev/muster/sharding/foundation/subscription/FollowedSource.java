package dev.muster.sharding.foundation.subscription;

import java.util.concurrent.Flow;
import java.util.function.Function;

/** A publisher that an entity follows, with the functions that turn its elements and its failure into requests. */
public record FollowedSource<T>(
        Flow.Publisher<T> publisher, Function<? super T, ?> request, Function<? super Throwable, ?> onFailure) {}
