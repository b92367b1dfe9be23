package dev.muster.client;

import dev.muster.sharding.NotOwner;
import dev.muster.sharding.Overloaded;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What the calls and watches of one client share: connections, threads, limits and the health of the URLs. Thread safe.
 *
 * <p>Application code runs only on the workers, whose number grows while it blocks. The executors are never shut down,
 * so that they cannot refuse the last step of a call; their threads end when they are idle.
 */
final class Transport {
    private static final Logger LOG = LoggerFactory.getLogger(MusterClient.class);
    private static final long IDLE_THREAD_SECONDS = 5;
    private static final Set<String> RESERVED_HEADERS = Set.of(
            "content-type", "idempotency-key", "idempotency-first-tried", "muster-timeout-ms", "transfer-encoding");

    private final ClientSettings settings;
    private final Endpoints endpoints;
    private final Supplier<Map<String, String>> headers;
    private final HttpClient http;
    private final boolean ownsHttp;
    private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1, daemonThreads("timer"));
    private final Executor workers = new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            IDLE_THREAD_SECONDS,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            daemonThreads("worker"));

    private final Set<CompletableFuture<?>> tells = ConcurrentHashMap.newKeySet();
    private final Set<Activity> calls = new HashSet<>();
    private final Set<Activity> watches = new HashSet<>();
    private boolean isClosed;

    /** A call or a watch, which has to end when the client is closed. */
    interface Activity {
        void stop();
    }

    Transport(
            ClientSettings settings,
            Endpoints endpoints,
            Supplier<Map<String, String>> headers,
            HttpClient http,
            boolean ownsHttp) {
        this.settings = settings;
        this.endpoints = endpoints;
        this.headers = headers;
        this.http = http;
        this.ownsHttp = ownsHttp;
        timer.setRemoveOnCancelPolicy(true);
        timer.setKeepAliveTime(IDLE_THREAD_SECONDS, TimeUnit.SECONDS);
        timer.allowCoreThreadTimeOut(true);
    }

    private static ThreadFactory daemonThreads(String role) {
        AtomicInteger count = new AtomicInteger();
        return task -> {
            Thread thread = new Thread(task, "muster-client-" + role + "-" + count.incrementAndGet());
            thread.setDaemon(true);
            return thread;
        };
    }

    ClientSettings settings() {
        return settings;
    }

    Endpoints endpoints() {
        return endpoints;
    }

    Executor workers() {
        return workers;
    }

    /** Runs a task on a worker after a delay. */
    Future<?> schedule(long delayNanos, Runnable task) {
        return timer.schedule(() -> workers.execute(task), delayNanos, TimeUnit.NANOSECONDS);
    }

    /** Returns a request with the application's headers, or throws {@link CallRefused}. Values are never reported. */
    HttpRequest.Builder newRequest(Target target) {
        Map<String, String> supplied;
        try {
            supplied = new LinkedHashMap<>(headers.get());
        } catch (Throwable thrown) {
            CallRefused refused = notSent(target, "the supplier of the headers failed");
            refused.initCause(thrown);
            throw refused;
        }
        HttpRequest.Builder request = HttpRequest.newBuilder();
        supplied.forEach((name, value) -> {
            if (RESERVED_HEADERS.contains(String.valueOf(name).toLowerCase(Locale.ROOT))) {
                throw notSent(target, "the header " + name + " is set by the client");
            }
            try {
                request.header(name, value);
            } catch (RuntimeException invalid) {
                throw notSent(target, "the header " + name + " is not allowed or has an invalid value");
            }
        });
        return request;
    }

    private static CallRefused notSent(Target target, String reason) {
        return new CallRefused(target + " was not sent: " + reason, 0, "", "");
    }

    /** Sends a request, and calls back on a worker with either the response or the failure. */
    void send(
            Exchange exchange,
            HttpRequest request,
            BiConsumer<Exchange.@Nullable Response, @Nullable Throwable> onEnd) {
        CompletionStage<?> unused = exchange.response().whenCompleteAsync(onEnd, workers);
        exchange.send(http, request);
    }

    void recordSuccess(String url) {
        if (endpoints.markHealthy(url)) {
            LOG.info("[{}] is available again", url);
        }
    }

    void recordFailure(String url, Failure failure) {
        if (!failure.kind().blamesUrl()) {
            recordSuccess(url);
        } else if (endpoints.markFailed(url, System.nanoTime())) {
            LOG.warn(
                    "Preferring other URLs to [{}] until it responds: {}",
                    url,
                    failure.exception().getMessage());
        }
    }

    static NotOwner closedException(Target target) {
        return new NotOwner(target + " was not sent: the client is closed");
    }

    synchronized void admitCall(Activity call, Target target) {
        if (isClosed) {
            throw closedException(target);
        } else if (calls.size() >= settings.maxPendingCalls()) {
            throw new Overloaded(target + " was not sent: the client has " + calls.size()
                    + " calls in progress; see maxPendingCalls(...)");
        }
        calls.add(call);
    }

    synchronized void releaseCall(Activity call) {
        calls.remove(call);
    }

    /** Returns false if the client is closed. */
    synchronized boolean admitWatch(Activity watch) {
        return !isClosed && watches.add(watch);
    }

    synchronized void releaseWatch(Activity watch) {
        watches.remove(watch);
    }

    /** Logs the failure of a call whose result nobody reads, and lets {@link #close} wait for it. */
    @SuppressWarnings("CollectionUndefinedEquality") // Futures are compared by identity.
    void trackTell(CompletableFuture<?> call) {
        CompletableFuture<?> logged = call.handle((reply, failure) -> {
            if (failure != null) {
                LOG.warn("A tell failed: {}", failure.toString());
            }
            return true;
        });
        tells.add(logged);
        Future<?> unused = logged.thenRun(() -> tells.remove(logged));
    }

    void close() {
        synchronized (this) {
            if (isClosed) {
                return;
            }
            isClosed = true;
        }
        awaitTells();
        List<Activity> open = new ArrayList<>();
        synchronized (this) {
            open.addAll(calls);
            open.addAll(watches);
        }
        open.forEach(Activity::stop);
        if (ownsHttp) {
            shutDownHttp();
        }
    }

    private void awaitTells() {
        try {
            CompletableFuture.allOf(tells.toArray(CompletableFuture<?>[]::new))
                    .get(settings.askTimeout().toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("Closing with tells in progress", e);
        }
    }

    /** Before Java 21, an HTTP client closes its idle connections only when it is garbage collected. */
    private void shutDownHttp() {
        try {
            HttpClient.class.getMethod("shutdownNow").invoke(http);
        } catch (ReflectiveOperationException e) {
            LOG.debug("This JVM cannot shut down an HTTP client: {}", e.toString());
        }
    }
}
