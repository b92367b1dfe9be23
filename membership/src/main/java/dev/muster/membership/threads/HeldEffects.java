package dev.muster.membership.threads;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The writes to replicated data that one handler of an entity has made. They take effect when the handler's own write
 * has committed, and never if its result is discarded, so Muster can run the handler again. The handler is found through
 * the calling thread, because a handle does not know who uses it. Not thread safe; it is confined to the entity.
 */
public final class HeldEffects implements Runnable {
    private static final ThreadLocal<@Nullable Source> CURRENT = new ThreadLocal<>();

    private final boolean mayPrecedeWrite;
    private final Consumer<String> beforeRelease;
    private final List<Runnable> effects = new ArrayList<>(2);
    private final IdentityHashMap<Object, Object> previews = new IdentityHashMap<>(1);
    private boolean hasRun;

    /** The entity that a thread is running. */
    public interface Source {
        /** Returns null unless the calling thread is in a handler that has held effects, or {@code creates} is set. */
        @Nullable
        HeldEffects heldEffects(boolean creates);
    }

    /**
     * Creates an empty list.
     *
     * @param mayPrecedeWrite whether the entity stores anything
     * @param beforeRelease gets the argument of {@link #release}, and throws to prevent it
     */
    public HeldEffects(boolean mayPrecedeWrite, Consumer<String> beforeRelease) {
        this.mayPrecedeWrite = mayPrecedeWrite;
        this.beforeRelease = beforeRelease;
    }

    /** Sets the entity that the calling thread runs, and returns the previous one. */
    public static @Nullable Source replaceSource(@Nullable Source next) {
        Source previous = CURRENT.get();
        CURRENT.set(next);
        return previous;
    }

    public static @Nullable Source currentSource() {
        return CURRENT.get();
    }

    /** Returns where an effect of the calling thread has to wait, or null if it takes place at once. */
    public static @Nullable HeldEffects forNewEffect() {
        return find(true);
    }

    /** Returns the effects of the calling thread that are waiting, or null if there are none. */
    public static @Nullable HeldEffects ifAny() {
        return find(false);
    }

    private static @Nullable HeldEffects find(boolean creates) {
        Source source = CURRENT.get();
        HeldEffects held = source == null ? null : source.heldEffects(creates);
        return held == null || held.hasRun ? null : held;
    }

    /** Adds an effect, which must not throw. */
    public void add(Runnable effect) {
        effects.add(effect);
    }

    /** Returns the object in which an owner shows the handler its own effects. */
    public <T> T previewOf(Object owner, Class<T> type, Supplier<T> factory) {
        return type.cast(previews.computeIfAbsent(owner, any -> factory.get()));
    }

    public boolean mayPrecedeWrite() {
        return mayPrecedeWrite;
    }

    /**
     * Performs the effects now, because the handler cannot continue without them. It can then store nothing.
     *
     * @param call what the handler has done, for the error message
     * @throws IllegalStateException if the handler has begun a write
     */
    public void release(String call) {
        if (!hasRun) {
            beforeRelease.accept(call);
            run();
        }
    }

    /** Performs the effects in order. Further calls do nothing. */
    @Override
    public void run() {
        if (!hasRun) {
            hasRun = true;
            effects.forEach(Runnable::run);
            effects.clear();
            previews.clear();
        }
    }
}
