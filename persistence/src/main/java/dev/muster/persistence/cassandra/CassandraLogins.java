package dev.muster.persistence.cassandra;

import com.datastax.oss.driver.api.core.CqlSessionBuilder;
import com.datastax.oss.driver.api.core.auth.AuthenticationException;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import com.datastax.oss.driver.api.core.context.DriverContext;
import com.datastax.oss.driver.api.core.metadata.EndPoint;
import com.datastax.oss.driver.api.core.metadata.Node;
import com.datastax.oss.driver.api.core.session.ProgrammaticArguments;
import com.datastax.oss.driver.internal.core.channel.ChannelFactory;
import com.datastax.oss.driver.internal.core.channel.DriverChannel;
import com.datastax.oss.driver.internal.core.channel.DriverChannelOptions;
import com.datastax.oss.driver.internal.core.context.DefaultDriverContext;
import com.datastax.oss.driver.internal.core.context.InternalDriverContext;
import dev.muster.persistence.plugin.PluginFutures;
import dev.muster.persistence.store.LoginBackoff;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * Applies a {@link LoginBackoff} to the connections of all sessions of a node. Each server has its own, so that one with
 * outdated roles does not keep the node from the others. Thread safe.
 *
 * <p>The driver's reconnection policy is not given the cause of a failure, so this wraps its internal channel factory.
 */
final class CassandraLogins {
    /** A server that cannot read the table of roles reports that as an authentication error too. */
    private static final Pattern OUTAGE = Pattern.compile(
            "Unable to perform authentication|Error during authentication|Cannot achieve consistency|timed out");

    /** Contains only the servers whose last login was rejected. */
    private final Map<EndPoint, LoginBackoff<Throwable>> backoffs = new ConcurrentHashMap<>();

    CqlSessionBuilder sessionBuilder() {
        return new CqlSessionBuilder() {
            @Override
            protected DriverContext buildContext(DriverConfigLoader loader, ProgrammaticArguments arguments) {
                return new DefaultDriverContext(loader, arguments) {
                    @Override
                    protected ChannelFactory buildChannelFactory() {
                        return new PacedChannelFactory(this);
                    }
                };
            }
        };
    }

    private static boolean isRejection(Throwable failure) {
        return failure instanceof AuthenticationException
                && !OUTAGE.matcher(String.valueOf(failure.getMessage())).find();
    }

    private final class PacedChannelFactory extends ChannelFactory {
        PacedChannelFactory(InternalDriverContext context) {
            super(context);
        }

        @Override
        public CompletionStage<DriverChannel> connect(Node node, DriverChannelOptions options) {
            EndPoint server = node.getEndPoint();
            Optional<Throwable> rejection = Optional.ofNullable(backoffs.get(server))
                    .flatMap(backoff -> backoff.rejectionUnlessDue(System.nanoTime()));
            if (rejection.isPresent()) {
                return CompletableFuture.failedFuture(rejection.get());
            }
            // The driver inspects the failure, which a dependent stage would wrap.
            CompletionStage<DriverChannel> connecting = super.connect(node, options);
            var unused = connecting.whenComplete((channel, failure) -> {
                if (failure != null && isRejection(PluginFutures.unwrap(failure))) {
                    backoffs.computeIfAbsent(server, key -> new LoginBackoff<>())
                            .onRejected(PluginFutures.unwrap(failure), System.nanoTime());
                } else {
                    backoffs.remove(server);
                }
            });
            return connecting;
        }
    }
}
