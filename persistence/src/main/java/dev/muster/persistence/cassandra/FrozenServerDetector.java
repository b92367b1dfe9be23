package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.DriverTimeoutException;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.internal.core.channel.DriverChannel;
import com.datastax.oss.driver.internal.core.pool.ChannelPool;
import com.datastax.oss.driver.internal.core.session.DefaultSession;
import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.plugin.PluginFutures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;

/**
 * Disconnects from a server that keeps its connections open but has stopped responding. Thread safe.
 *
 * <p>The driver copes well with a dead server: it moves the requests in flight to the next one (see
 * {@link FailoverRetryPolicy}) and sends no more until a new handshake succeeds. Closing the connections of a frozen
 * server gives it the same treatment, for every kind of request, including prepares and conditional writes.
 *
 * <p>The driver's heartbeat does this too, but only after 35 s. A heartbeat fast enough for an ask would load idle
 * clusters, and it would drop every connection when this process pauses or the only server is busy. This class pings
 * only while a request is slow, and disconnects from a server only if another one answered at the same time.
 */
final class FrozenServerDetector {
    private static final Logger LOG = OneLineLogger.of(FrozenServerDetector.class);

    private static final Duration SLOW_REQUEST_THRESHOLD = Duration.ofMillis(300);
    private static final Duration PING_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration CHECK_BACKOFF = Duration.ofMillis(500);

    /**
     * The pause between disconnecting a server and the next check. It keeps the detector from disconnecting one server
     * after another when the whole cluster is overloaded.
     */
    private static final Duration DISCONNECT_BACKOFF = Duration.ofSeconds(3);

    /** How many servers without requests in flight are pinged for comparison. */
    private static final int IDLE_SERVERS_PINGED = 2;

    private static final SimpleStatement PING = SimpleStatement.newInstance(
                    "SELECT key FROM system.local WHERE key = 'local'")
            .setConsistencyLevel(ConsistencyLevel.ONE)
            .setIdempotent(false)
            .setTimeout(PING_TIMEOUT);

    private enum PingResult {
        ANSWERED,
        TIMED_OUT,
        FAILED
    }

    private final DefaultSession session;
    private final NodeThreads threads;
    private final AtomicBoolean isChecking = new AtomicBoolean();

    FrozenServerDetector(CqlSession session, NodeThreads threads) {
        this.threads = threads;
        // The driver's public API has no way to close the connections to one server.
        this.session = (DefaultSession) session;
    }

    /** Returns the request's result, and pings the servers periodically while the request is slow. */
    <T> CompletableFuture<T> watch(CompletionStage<T> request) {
        CompletableFuture<T> result = request.toCompletableFuture();
        checkServersWhilePending(result);
        return result;
    }

    private void checkServersWhilePending(CompletableFuture<?> request) {
        CompletableFuture<?> unused = threads.orTimeout(request.copy(), SLOW_REQUEST_THRESHOLD)
                .whenComplete((result, failure) -> {
                    if (failure instanceof TimeoutException && !session.isClosed()) {
                        checkServers();
                        checkServersWhilePending(request);
                    }
                });
    }

    private void checkServers() {
        if (session.getPools().size() < 2 || !isChecking.compareAndSet(false, true)) {
            return;
        }
        CompletableFuture<?> unused = CompletableFuture.completedFuture(true)
                .thenCompose(start -> pingBusyAndSomeIdleServers())
                .thenApply(FrozenServerDetector::tryDisconnectFrozenServers)
                .exceptionally(sessionClosed -> false)
                .thenCompose(hasDisconnected -> threads.completeOnTimeout(
                        new CompletableFuture<>(), true, hasDisconnected ? DISCONNECT_BACKOFF : CHECK_BACKOFF))
                .thenRun(() -> isChecking.set(false));
    }

    private CompletableFuture<Map<ChannelPool, CompletableFuture<PingResult>>> pingBusyAndSomeIdleServers() {
        List<ChannelPool> pools = new ArrayList<>(session.getPools().values());
        Collections.shuffle(pools);
        Map<ChannelPool, CompletableFuture<PingResult>> pings = new LinkedHashMap<>();
        int idle = 0;
        for (ChannelPool pool : pools) {
            if (pool.size() > 0 && (pool.getInFlight() > 0 || idle++ < IDLE_SERVERS_PINGED)) {
                pings.put(pool, ping(pool));
            }
        }
        return CompletableFuture.allOf(pings.values().toArray(CompletableFuture[]::new))
                .thenApply(done -> pings);
    }

    private CompletableFuture<PingResult> ping(ChannelPool pool) {
        return session.executeAsync(PING.setNode(pool.getNode()))
                .toCompletableFuture()
                .thenApply(rows -> PingResult.ANSWERED)
                .exceptionally(failure -> PluginFutures.unwrap(failure) instanceof DriverTimeoutException
                        ? PingResult.TIMED_OUT
                        : PingResult.FAILED);
    }

    private static boolean tryDisconnectFrozenServers(Map<ChannelPool, CompletableFuture<PingResult>> pings) {
        if (pings.values().stream().noneMatch(ping -> ping.join() == PingResult.ANSWERED)) {
            return false;
        }
        List<ChannelPool> frozen = pings.entrySet().stream()
                .filter(ping -> ping.getValue().join() == PingResult.TIMED_OUT)
                .map(Map.Entry::getKey)
                .toList();
        frozen.forEach(FrozenServerDetector::disconnect);
        return !frozen.isEmpty();
    }

    private static void disconnect(ChannelPool pool) {
        LOG.warn(
                "The Cassandra server [{}] did not answer a ping within {} ms; using the other servers until it accepts"
                        + " a new connection. Check it for pauses, overload and network faults.",
                pool.getNode().getEndPoint(),
                PING_TIMEOUT.toMillis());
        for (DriverChannel channel : channelsOf(pool)) {
            Future<?> unused = channel.forceClose();
        }
    }

    /**
     * Returns all channels of a connection pool. The pool exposes only its least busy channel, but each call reserves a
     * stream on that channel, so repeated calls return all of them.
     */
    private static Set<DriverChannel> channelsOf(ChannelPool pool) {
        Set<DriverChannel> channels = new HashSet<>();
        while (channels.size() < pool.size()) {
            DriverChannel channel = pool.next();
            if (channel == null) {
                break;
            }
            channels.add(channel);
        }
        return channels;
    }
}
