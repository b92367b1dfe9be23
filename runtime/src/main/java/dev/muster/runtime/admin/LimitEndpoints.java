package dev.muster.runtime.admin;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.feature.NodeServices;
import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.EntityException;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.bridge.RateLimitSetup;
import java.time.Duration;
import java.util.List;
import java.util.SortedSet;
import java.util.concurrent.CompletionException;
import org.slf4j.Logger;

/** Implements the admin route for rate limits. Calls block. */
record LimitEndpoints(NodeServices node, List<EntityType<?>> types) {
    private static final Logger LOG = OneLineLogger.of(LimitEndpoints.class);
    private static final Duration ASK_TIMEOUT = Duration.ofSeconds(7);

    record Resumed(String name, boolean wasPaused) {}

    Resumed resume(WebRequest request) {
        String name = QueryParameters.requireString(request, "name");
        SortedSet<String> declared = RateLimitSetup.limitNames(types);
        if (!declared.contains(name)) {
            throw new IllegalArgumentException(
                    "no workflow of this node has the rate limit [" + name + "]; they have " + declared);
        }
        try {
            boolean wasPaused = RateLimitSetup.resume(node.sharding()::entity, name, ASK_TIMEOUT)
                    .toCompletableFuture()
                    .join();
            LOG.info(
                    "An operator resumed the rate limit [{}], which was {}", name, wasPaused ? "paused" : "not paused");
            return new Resumed(name, wasPaused);
        } catch (CompletionException failed) {
            throw failed.getCause() instanceof EntityException cause
                    ? new AdminRequestException(
                            503, "the rate limit [" + name + "] did not reply: " + cause.getMessage())
                    : failed;
        }
    }
}
