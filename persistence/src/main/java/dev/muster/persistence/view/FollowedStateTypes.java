package dev.muster.persistence.view;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Speeds up the polls of a log after this node has stored a state of a followed type. The types are cached, because an
 * outdated list only delays a change until the next regular poll. Thread safe.
 */
public final class FollowedStateTypes {
    private static final Duration MAX_AGE = Duration.ofSeconds(10);

    private final ExpiringValue<Set<String>> types;
    private final Consumer<String> onLogged;

    public FollowedStateTypes(Supplier<CompletableFuture<Set<String>>> readTypes, Consumer<String> onLogged) {
        this.types = new ExpiringValue<>(MAX_AGE, System::nanoTime, readTypes);
        this.onLogged = onLogged;
    }

    public void onStateCommitted(String persistenceId) {
        CompletableFuture<?> unused = types.get().thenAccept(followed -> {
            String type = persistenceId.substring(0, Math.max(0, persistenceId.indexOf('|')));
            if (followed.contains(type)) {
                onLogged.accept(type);
            }
        });
    }

    public void onTypesChanged() {
        types.invalidate();
    }
}
