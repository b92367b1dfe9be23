package dev.muster.spring;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.membership.threads.ShutdownProgress;
import dev.muster.runtime.Node;
import dev.muster.runtime.admin.NodeDrain;
import dev.muster.runtime.shutdown.ProcessTerminator;
import dev.muster.runtime.web.Pages;
import dev.muster.sharding.cluster.release.ApplicationStart;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.CoordinatedShutdown;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.boot.context.event.ApplicationReadyEvent;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationEvent;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;

/**
 * Ties the node to the application's lifecycle. It stops the node in the correct shutdown phase when the context
 * closes, closes the context when an operator drains the node, and marks the application as not live if the node
 * terminates unexpectedly. It then exits the process, unless that is turned off.
 */
final class NodeLifecycle implements SmartLifecycle, ApplicationListener<ApplicationEvent>, Ordered, DisposableBean {
    private static final Logger LOG = OneLineLogger.of(NodeLifecycle.class);

    /**
     * Higher phases stop first. Web servers, message listeners and executors therefore stop before the node. Clients of
     * other systems, which entities may use, have phase 0 or lower and stop after it.
     */
    private static final int PHASE = 1024;

    static final String EXIT_WHEN_STOPPED = "spring.muster.exit-when-stopped";

    private final Node node;
    private final @Nullable Boolean exitsWhenStopped;
    private final ConfigurableApplicationContext context;
    private final Pages pages;
    private final CompletableFuture<Void> nodeMayStop = new CompletableFuture<>();
    private volatile boolean isClosing;

    NodeLifecycle(Node node, ConfigurableApplicationContext context) {
        this.node = node;
        this.context = context;
        this.exitsWhenStopped = Binder.get(context.getEnvironment())
                .bind(EXIT_WHEN_STOPPED, Boolean.class)
                .orElse(null);
        this.pages = node.pages();
        node.closeFirst(this::closeApplicationIfDraining);
        // Use a dedicated thread, because event listeners may block or exit the process.
        CompletionStage<Void> unused = ShutdownProgress.whenStopped(node.system())
                .thenRunAsync(
                        this::markLivenessBrokenUnlessClosing, task -> new Thread(task, "muster-node-end").start());
    }

    /**
     * Treats a drain like SIGTERM: closes the application context, and holds back the node's shutdown until its phase
     * is reached.
     */
    private void closeApplicationIfDraining() {
        if (NodeDrain.of(node.system()).isRequested()) {
            Thread closingThread = new Thread(context::close, "muster-application-end");
            closingThread.setDaemon(false);
            closingThread.start();
            nodeMayStop.join();
        }
    }

    private void markLivenessBrokenUnlessClosing() {
        if (!isClosing) {
            LOG.error(
                    "The Muster node has terminated and cannot be restarted within this process. Restart the process.");
            try {
                AvailabilityChangeEvent.publish(context, node, LivenessState.BROKEN);
            } finally {
                if (exitsWhenStopped != null ? exitsWhenStopped : !wasStoppedByApplication()) {
                    System.exit(ProcessTerminator.EXIT_CODE_STOPPED); // Spring's shutdown hook closes the context.
                }
            }
        }
    }

    private boolean wasStoppedByApplication() {
        return CoordinatedShutdown.get(node.system())
                .getShutdownReason()
                .map(reason -> reason.equals(CoordinatedShutdown.actorSystemTerminateReason())
                        || reason.equals(CoordinatedShutdown.jvmExitReason()))
                .orElse(true);
    }

    /**
     * Lets the node end a rollout when the application is ready. When it closes, closes the console's event streams.
     * They never end on their own, so the web server's graceful shutdown would wait for them.
     */
    @Override
    public void onApplicationEvent(ApplicationEvent event) {
        if (event instanceof ApplicationReadyEvent) {
            ApplicationStart.of(node.system()).complete();
        } else if (event instanceof ContextClosedEvent closed
                && closed.getApplicationContext().equals(context)) {
            isClosing = true;
            pages.close();
        }
    }

    /** Runs before the listener that closes the management server. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    /** Does nothing, because the node was started when its bean was created. */
    @Override
    public void start() {}

    /**
     * Stops the node only if the context is closing. A node cannot be restarted, so it keeps running while the context
     * is merely stopped or paused, as happens between tests.
     */
    @Override
    public void stop() {
        if (isClosing) {
            nodeMayStop.complete(null);
            node.close();
        }
    }

    /**
     * If startup fails, Spring destroys the beans without publishing a close event. It destroys the node after this
     * bean, so that termination is expected.
     */
    @Override
    public void destroy() {
        isClosing = true;
        nodeMayStop.complete(null);
    }

    @Override
    public boolean isRunning() {
        return !node.system().whenTerminated().isCompleted();
    }

    @Override
    public int getPhase() {
        return PHASE;
    }
}
