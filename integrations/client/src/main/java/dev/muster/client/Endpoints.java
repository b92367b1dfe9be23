package dev.muster.client;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * Chooses among the base URLs of a cluster, round robin, with a circuit breaker for each. A URL that has failed gets
 * one trial call per interval until it responds again. Thread safe.
 */
final class Endpoints {
    static final long TRIAL_INTERVAL_NANOS = Duration.ofSeconds(10).toNanos();

    private final List<String> urls;
    private final Map<String, Long> nextTrialNanos = new HashMap<>();
    private int cursor;

    Endpoints(List<String> urls) {
        this.urls = urls;
    }

    /** Validates a base URL and removes trailing slashes. The message omits the URL, which may contain a secret. */
    static String normalize(String url) {
        try {
            URI uri = new URI(url);
            if (Set.of("http", "https").contains(String.valueOf(uri.getScheme()).toLowerCase(Locale.ROOT))
                    && uri.getHost() != null
                    && uri.getPort() <= 65535
                    && uri.getRawUserInfo() == null
                    && uri.getRawQuery() == null
                    && uri.getRawFragment() == null) {
                return uri.toASCIIString().replaceFirst("/+$", "");
            }
        } catch (URISyntaxException malformed) {
            throw invalidUrl();
        }
        throw invalidUrl();
    }

    private static IllegalArgumentException invalidUrl() {
        return new IllegalArgumentException(
                "a URL must have the form http://host:8090 or https://host/prefix, without a user, a query or a fragment; pass credentials with headers(...)");
    }

    int size() {
        return urls.size();
    }

    /** Returns a URL that is not excluded, and an avoided one only if there is no other. One must be left. */
    synchronized String choose(Set<String> excluded, long nowNanos) {
        int chosen = -1;
        for (int i = 0; i < urls.size(); i++) {
            int index = (cursor + i) % urls.size();
            if (excluded.contains(urls.get(index))) {
                continue;
            }
            Long trialNanos = nextTrialNanos.get(urls.get(index));
            if (trialNanos == null || nowNanos - trialNanos >= 0) {
                chosen = index;
                break;
            } else if (chosen < 0) {
                chosen = index;
            }
        }
        cursor = chosen + 1;
        nextTrialNanos.computeIfPresent(urls.get(chosen), (url, previous) -> nowNanos + TRIAL_INTERVAL_NANOS);
        return urls.get(chosen);
    }

    /** Returns whether the URL was healthy until now. */
    synchronized boolean markFailed(String url, long nowNanos) {
        return nextTrialNanos.put(url, nowNanos + TRIAL_INTERVAL_NANOS) == null;
    }

    /** Returns whether the URL was avoided until now. */
    synchronized boolean markHealthy(String url) {
        return nextTrialNanos.remove(url) != null;
    }
}
