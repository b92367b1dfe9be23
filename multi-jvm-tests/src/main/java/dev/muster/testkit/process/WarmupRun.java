package dev.muster.testkit.process;

import java.nio.file.Path;

/**
 * A warm-up run that speeds up the start of later JVMs. The classes that it loads are stored in a class data sharing
 * archive (AppCDS), which later JVMs map into memory.
 *
 * <p>Such an archive supports only jars. The class path of a forked JVM therefore consists of the original jars in
 * their order, followed by the directories in their order, each packed into a jar. As a result, a class or resource
 * that is in both a jar and a directory is loaded from the jar. This matters only to a test that shadows a library.
 *
 * <p>One archive is created and cached for each set of jars. Changes in the directories do not invalidate it, unless
 * the target factory or the kit itself is loaded from a directory, as in the kit's own build. If no archive can be
 * created, JVMs start without one.
 *
 * @param targetFactory starts a target in the warm-up JVM, which is then closed; it should do what real targets do at
 *     startup
 * @param cacheDirectory the directory for archives and packed jars, such as {@code target/cluster-cache}; several
 *     builds may share it
 */
public record WarmupRun(TargetFactory<? extends AutoCloseable> targetFactory, Path cacheDirectory) {
    public WarmupRun {
        cacheDirectory = cacheDirectory.toAbsolutePath().normalize();
    }
}
