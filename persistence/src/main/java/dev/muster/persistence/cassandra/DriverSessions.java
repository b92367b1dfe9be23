package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.AllNodesFailedException;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.auth.AuthenticationException;
import com.datastax.oss.driver.api.core.metadata.Node;
import com.datastax.oss.driver.internal.core.config.typesafe.DefaultDriverConfigLoader;
import com.typesafe.config.Config;
import dev.muster.membership.threads.NodeThreads;
import dev.muster.persistence.plugin.PluginFutures;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Opens Cassandra driver sessions, and turns connection failures into messages for operators. */
public final class DriverSessions {
    private static final long DEFAULT_TIMEOUT_SECONDS = 30;

    private DriverSessions() {}

    /**
     * Opens a session that is not bound to a keyspace, without checking for the tables. A failure's message gives the
     * cause and the remedy.
     */
    public static CompletableFuture<CqlSession> open(Config driver) {
        return open(driver, new CassandraLogins());
    }

    /** Blocks while it resolves the contact points. */
    private static CompletableFuture<CqlSession> open(Config driver, CassandraLogins logins) {
        return logins.sessionBuilder()
                .addContactPoints(resolveNamesOfSeveralServers(driver))
                .withConfigLoader(new DefaultDriverConfigLoader(() -> DriverSettings.effectiveConfig(driver), false))
                .withClassLoader(DriverSessions.class.getClassLoader())
                .buildAsync()
                .toCompletableFuture()
                .exceptionallyCompose(failure ->
                        CompletableFuture.failedFuture(explainConnectFailure(driver, PluginFutures.unwrap(failure))))
                .thenCompose(session -> closeOnFailure(session, requireDatacenter(session, driver)));
    }

    /**
     * The driver resolves a name anew for each connection, but tries only its first address. That of a headless service
     * may belong to a server that is down.
     */
    private static List<InetSocketAddress> resolveNamesOfSeveralServers(Config driver) {
        List<InetSocketAddress> servers = new ArrayList<>();
        for (String contact : DriverSettings.contactPoints(driver)) {
            int separator = contact.lastIndexOf(':');
            int port = Integer.parseInt(contact.substring(separator + 1));
            try {
                Stream.of(InetAddress.getAllByName(contact.substring(0, separator)))
                        .skip(1)
                        .forEach(address -> servers.add(new InetSocketAddress(address, port)));
            } catch (UnknownHostException unknown) {
                // The driver tries the name again, and reports it if no other server responds.
            }
        }
        return servers;
    }

    /** Opens a session and verifies that the tables exist, creating them if the settings allow it. */
    static CompletableFuture<OpenSession> open(
            NodeThreads threads, CassandraSettings settings, CassandraLogins logins) {
        return CompletableFuture.completedFuture(settings.driver())
                .thenComposeAsync(
                        driver -> open(driver, logins),
                        opening -> threads.newThread("muster-cassandra-connect", opening)
                                .start())
                .thenCompose(session -> closeOnFailure(
                        session,
                        CassandraSchema.verifyOrCreate(session, settings)
                                .thenApply(store -> new OpenSession(session, settings.keyspace(), store, threads))));
    }

    private static <T> CompletableFuture<T> closeOnFailure(CqlSession session, CompletableFuture<T> next) {
        return next.whenComplete((done, failure) -> {
            if (failure != null) {
                CompletionStage<Void> unused = session.closeAsync();
            }
        });
    }

    /**
     * Fails if the configured local data center does not exist. The driver sends no requests to other data centers, so
     * a wrong name would otherwise show up only as "no node was available".
     */
    private static CompletableFuture<CqlSession> requireDatacenter(CqlSession session, Config driver) {
        String local = driver.getString(DriverSettings.DATACENTER);
        SortedSet<String> datacenters = session.getMetadata().getNodes().values().stream()
                .map(Node::getDatacenter)
                .filter(Objects::nonNull)
                .collect(Collectors.toCollection(TreeSet::new));
        return datacenters.contains(local)
                ? CompletableFuture.completedFuture(session)
                : CompletableFuture.failedFuture(
                        new IllegalStateException(DriverSettings.ROOT + "." + DriverSettings.DATACENTER
                                + " must be one of Cassandra's data centers, " + datacenters + ", was " + local));
    }

    private static Throwable explainConnectFailure(Config driver, Throwable failure) {
        if (!(failure instanceof AllNodesFailedException unreachable)) {
            return failure;
        }
        boolean isAuthenticationFailure = unreachable.getAllErrors().values().stream()
                .flatMap(errors -> errors.stream())
                .anyMatch(AuthenticationException.class::isInstance);
        return new IllegalStateException(
                isAuthenticationFailure
                        ? "Cassandra rejected the user name or password; correct " + DriverSettings.ROOT
                                + ".advanced.auth-provider"
                        : "No Cassandra server responds at " + DriverSettings.contactPoints(driver)
                                + "; start it, or correct " + DriverSettings.CONTACT_POINTS,
                failure);
    }

    /**
     * Blocks for up to 30 s until the future completes.
     *
     * @throws IllegalStateException if the future fails, with the message of its cause, or if the wait times out
     */
    static <T> T await(CompletableFuture<T> future) {
        return await(future, DEFAULT_TIMEOUT_SECONDS);
    }

    /** Like {@link #await(CompletableFuture)}, with the given timeout. */
    static <T> T await(CompletableFuture<T> future, long timeoutSeconds) {
        try {
            return future.get(timeoutSeconds, TimeUnit.SECONDS);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while waiting for Cassandra", interrupted);
        } catch (ExecutionException failed) {
            Throwable cause = failed.getCause() == null ? failed : failed.getCause();
            throw new IllegalStateException(String.valueOf(cause.getMessage()), cause);
        } catch (TimeoutException timeout) {
            throw new IllegalStateException("Cassandra did not respond within " + timeoutSeconds + " s", timeout);
        }
    }
}
