package dev.muster.runtime.admin;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.store.StoreReaders;
import dev.muster.runtime.web.WebRequest;
import dev.muster.sharding.bridge.startup.UnreadValueSearch;
import dev.muster.sharding.cluster.release.ReleaseManager;
import java.util.Objects;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import org.apache.pekko.actor.typed.ActorSystem;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Implements the admin routes that list the values of a withdrawn release, and give them up. Calls block. */
public final class UnreadEndpoints {
    private static final Logger LOG = OneLineLogger.of(UnreadEndpoints.class);

    private final ActorSystem<?> system;
    private final ReleaseManager releases;

    /** A search reads all entities of a type, so a node runs one at a time. */
    private final Lock searching = new ReentrantLock();

    public UnreadEndpoints(ActorSystem<?> system, ReleaseManager releases) {
        this.system = system;
        this.releases = releases;
    }

    public Record list(WebRequest request) {
        return search(request);
    }

    /** Requires the number of values that {@link #list} has shown, so that nothing is given up unseen. */
    public Record giveUp(WebRequest request) {
        String expected = QueryParameters.requireString(request, "values");
        UnreadValueSearch.Result lost = search(request);
        if (searchOf(request).hasOtherMembers()) {
            throw new AdminRequestException(
                    409,
                    "a member runs another release, which may read these values; finish the rollout or stop that member");
        } else if (!expected.equals(Long.toString(lost.values()))) {
            throw new AdminRequestException(
                    409, "nothing was given up, because " + lost.values() + " values would be lost; list them first");
        }
        try {
            searchOf(request)
                    .giveUp(releases, idOf(request))
                    .toCompletableFuture()
                    .join();
        } catch (CompletionException failed) {
            throw new AdminRequestException(
                    503,
                    "failed to store the decision: "
                            + Objects.requireNonNullElse(failed.getCause(), failed)
                                    .getMessage());
        }
        LOG.warn(
                "An operator gave up {} values of a newer release in {} entities of [{}]",
                lost.values(),
                lost.entities(),
                QueryParameters.requireString(request, "type"));
        return lost;
    }

    private UnreadValueSearch.Result search(WebRequest request) {
        if (!searching.tryLock()) {
            throw new AdminRequestException(503, "this node is already searching for unread values; try again");
        }
        try {
            return searchOf(request).search(idOf(request));
        } catch (IllegalStateException failed) {
            throw new AdminRequestException(503, String.valueOf(failed.getMessage()));
        } finally {
            searching.unlock();
        }
    }

    private UnreadValueSearch searchOf(WebRequest request) {
        return new UnreadValueSearch(
                system, QueryParameters.requireString(request, "type"), () -> StoreReaders.openView(system));
    }

    private static @Nullable String idOf(WebRequest request) {
        return request.query("id").isPresent() ? QueryParameters.requireString(request, "id") : null;
    }
}
