package dev.muster.runtime.startup;

import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Settings, and the classes that they name, are looked for by the class loader of the thread. In web containers and in threads of the common
 * pool that is often one that does not know Muster.
 */
final class OwnClassLoader {
    private OwnClassLoader() {}

    /** Does something with the thread's class loader, or with Muster's if that one does not know it. */
    static <T> T inPlace(Supplier<T> work) {
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        if (knowsUs(before)) {
            return work.get();
        }
        thread.setContextClassLoader(OwnClassLoader.class.getClassLoader());
        try {
            return work.get();
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    private static boolean knowsUs(@Nullable ClassLoader loader) {
        try {
            return loader != null && loader.loadClass(OwnClassLoader.class.getName()) == OwnClassLoader.class;
        } catch (ClassNotFoundException unknown) {
            return false;
        }
    }
}
