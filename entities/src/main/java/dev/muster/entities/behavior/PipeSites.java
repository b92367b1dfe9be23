package dev.muster.entities.behavior;

import dev.muster.sharding.Entity;
import java.lang.StackWalker.StackFrame;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Identifies the <em>site</em> of a pipe, which is the call of {@code pipe} in the application's code. If that call is in a
 * method that takes a function, the call of that method belongs to the site too, because it determines the result.
 *
 * <p>The name of a lambda's class differs between processes, so the site is read from the stack. It is the same on all
 * nodes that run the same code. Thread safe.
 */
final class PipeSites {
    private static final StackWalker STACK = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

    /** The site of each lambda that its own class passes to {@code pipe}, or 0. This saves the walk of the stack. */
    private static final ClassValue<AtomicLong> KNOWN = new ClassValue<>() {
        @Override
        protected AtomicLong computeValue(Class<?> type) {
            return new AtomicLong();
        }
    };

    private PipeSites() {}

    /** Returns the site, a positive number, of the running call that has been given this function. */
    static long find(Object function) {
        AtomicLong known = KNOWN.get(function.getClass());
        if (known.get() != 0) {
            return known.get();
        }
        List<StackFrame> frames = STACK.walk(PipeSites::framesOfSite);
        String text = frames.stream().map(PipeSites::describe).collect(Collectors.joining(" "));
        long hash =
                UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)).getLeastSignificantBits();
        long site = 1 + (hash & ((1L << 56) - 1));
        if (frames.size() == 1
                && function.getClass().getName().startsWith(frames.get(0).getClassName() + "$$Lambda")) {
            known.set(site);
        }
        return site;
    }

    private static List<StackFrame> framesOfSite(Stream<StackFrame> stack) {
        List<StackFrame> frames = new ArrayList<>(1);
        Iterator<StackFrame> callers = stack.dropWhile(PipeSites::isOwn).iterator();
        while (callers.hasNext()) {
            StackFrame frame = callers.next();
            frames.add(frame);
            if (frame.getMethodType().parameterList().stream().noneMatch(PipeSites::isFunction)) {
                break;
            }
        }
        return frames;
    }

    private static boolean isOwn(StackFrame frame) {
        Class<?> type = frame.getDeclaringClass();
        return type == PipeSites.class || type == BehaviorRuntime.class || type == Entity.class;
    }

    private static boolean isFunction(Class<?> type) {
        return type.isAnnotationPresent(FunctionalInterface.class)
                || type.getPackageName().equals("kotlin.jvm.functions");
    }

    /** The compiler numbers lambdas, so another release may give the same name to a different one. */
    private static String describe(StackFrame frame) {
        int line = frame.getMethodName().contains("lambda") ? frame.getLineNumber() : 0;
        return frame.getClassName() + "." + frame.getMethodName() + frame.getDescriptor() + frame.getByteCodeIndex()
                + ":" + line;
    }
}
