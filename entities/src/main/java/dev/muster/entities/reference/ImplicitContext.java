package dev.muster.entities.reference;

import dev.muster.entities.behavior.EntityBehavior;
import dev.muster.entities.foundation.threads.BlockingCalls;
import dev.muster.membership.threads.ContextualFuture;
import dev.muster.membership.threads.CurrentContext;
import dev.muster.sharding.RequestContext;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Decides the context of a request whose reference has none. That is the thread's, unless the thread runs a callback of a
 * stage that is not Muster's. Such a callback gets the context of whoever completes the stage, or none.
 */
final class ImplicitContext {
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    private ImplicitContext() {}

    /** Returns the context of the handler that is creating a reference, or null if no handler of the sender is. */
    static @Nullable RequestContext ofCreator(EntityBehavior sender) {
        return sender.isInHandler() ? RequestContext.current() : null;
    }

    /**
     * Returns the context to send.
     *
     * @param ofCreator the result of {@link #ofCreator}
     * @throws IllegalStateException if the thread's context may be another user's, or may lack the sender's
     */
    static RequestContext resolve(@Nullable EntityBehavior sender, @Nullable RequestContext ofCreator) {
        if (CurrentContext.get() == null && (ofCreator == null || ofCreator.isEmpty())) {
            return RequestContext.empty();
        }
        RequestContext current = RequestContext.current();
        if (current.equals(ofCreator) || (sender != null && sender.isInUserCode())) {
            return current;
        }
        Class<?> source = findSourceOfContext();
        boolean isCertain = source == ContextualFuture.class
                || (source != CompletableFuture.class && (ofCreator == null || BlockingCalls.isInCall()));
        if (!isCertain) {
            throw new IllegalStateException(
                    "this callback may not run in the request context of the code that has attached"
                            + " it. Pass the stage to pipe(...), or bind the reference with"
                            + " withContext(RequestContext.current()) before you attach the callback");
        }
        return current;
    }

    /** Returns the class that has set the thread's context, or that of a plain future if one has completed since. */
    private static Class<?> findSourceOfContext() {
        return STACK.walk(frames -> frames.filter(frame -> frame.getDeclaringClass() == RequestContext.class
                                || frame.getDeclaringClass() == ContextualFuture.class
                                || (frame.getDeclaringClass() == CompletableFuture.class
                                        && frame.getMethodName().equals("postComplete")))
                        .findFirst())
                .<Class<?>>map(StackWalker.StackFrame::getDeclaringClass)
                .orElse(Thread.class);
    }
}
