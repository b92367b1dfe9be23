package dev.muster.runtime.startup;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that the thread's context class loader can load Muster. Configuration files, and the classes that they name,
 * are loaded through that loader, which in web containers and on the common pool often cannot see Muster.
 */
final class ContextClassLoaderFallback {
    private ContextClassLoaderFallback() {}

    /**
     * Runs {@code task}, temporarily replacing the context class loader with Muster's if it cannot load Muster's
     * classes.
     */
    static <T> T callWithUsableLoader(Supplier<T> task) {
        Thread thread = Thread.currentThread();
        ClassLoader original = thread.getContextClassLoader();
        if (canLoadMuster(original)) {
            return task.get();
        }
        thread.setContextClassLoader(ContextClassLoaderFallback.class.getClassLoader());
        try {
            return task.get();
        } finally {
            thread.setContextClassLoader(original);
        }
    }

    private static boolean canLoadMuster(@Nullable ClassLoader loader) {
        try {
            return loader != null
                    && loader.loadClass(ContextClassLoaderFallback.class.getName()) == ContextClassLoaderFallback.class;
        } catch (ClassNotFoundException e) {
            return false;
        }
    }
}
