package dev.muster.spring;

import dev.muster.membership.log.OneLineLogger;
import dev.muster.runtime.Node;
import dev.muster.runtime.admin.NodeDrain;
import dev.muster.runtime.web.Pages;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.LivenessState;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.Ordered;

/** Lets the node leave at its turn when the application closes, and tells the application if the node ends before. */
final class NodeLifecycle implements SmartLifecycle, ApplicationListener<ContextClosedEvent>, Ordered, DisposableBean {
    private static final Logger LOG = OneLineLogger.of(NodeLifecycle.class);

    /** Web servers, message listeners and executors stop before; clients of other systems, which entities may use, have phase 0 or less. */
    private static final int PHASE = 1024;

    private final Node node;
    private final ConfigurableApplicationContext context;
    private final Pages pages;
    private final CompletableFuture<Void> nodeMayStop = new CompletableFuture<>();
    private volatile boolean isClosing;

    NodeLifecycle(Node node, ConfigurableApplicationContext context) {
        this.node = node;
        this.context = context;
        this.pages = node.pages();
        node.closeFirst(this::closeApplicationIfDraining);
        // On a thread of its own, as listeners may block or end the process.
        CompletionStage<Void> unused = node.system()
                .getWhenTerminated()
                .thenRunAsync(this::onNodeTerminated, task -> new Thread(task, "muster-node-end").start());
    }

    /** An operator who drains the node means what SIGTERM does: the application closes, and the node waits for its turn. */
    private void closeApplicationIfDraining() {
        if (NodeDrain.of(node.system()).isRequested()) {
            Thread closingThread = new Thread(context::close, "muster-application-end");
            closingThread.setDaemon(false);
            closingThread.start();
            nodeMayStop.join();
        }
    }

    private void onNodeTerminated() {
        if (!isClosing) {
            LOG.error(
                    "The Muster node has terminated and cannot be restarted within this process. Restart the process.");
            AvailabilityChangeEvent.publish(context, node, LivenessState.BROKEN);
        }
    }

    /** The graceful shutdown of a web server would wait for open event streams, which never end by themselves. */
    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
        if (event.getApplicationContext().equals(context)) {
            isClosing = true;
            pages.close();
        }
    }

    /** Before the listener that closes the management server. */
    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    /** The node has started when it was made. */
    @Override
    public void start() {}

    /** A node cannot start again, so it goes on while the application is only stopped or paused, as it is between tests. */
    @Override
    public void stop() {
        if (isClosing) {
            nodeMayStop.complete(null);
            node.close();
        }
    }

    /** An application that fails to start destroys its beans, the node after this one, without an event. */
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
