package dev.muster.runtime.startup;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Settings, and the classes that they name, are looked for by the class loader of the thread. In web containers and in threads of the common
 * pool that is often one that does not know Muster.
 */
final class ContextClassLoaderFallback {
    private ContextClassLoaderFallback() {}

    /** Does something with the thread's class loader, or with Muster's if that one does not know it. */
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
