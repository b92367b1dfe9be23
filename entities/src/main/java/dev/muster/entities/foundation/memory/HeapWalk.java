package dev.muster.entities.foundation.memory;

import java.io.ByteArrayOutputStream;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.RandomAccess;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Estimates the heap that one entity owns, with a breadth-first walk of its objects. It samples large collections, so its
 * cost is bounded. It reads the application's objects through their fields, and the JDK's through their methods.
 *
 * <p>Each instance serves one walk, on the thread that runs the entity.
 */
public final class HeapWalk {
    private static final int MAX_SAMPLES = 256;
    private static final int MIN_SAMPLES = 4;
    private static final int MAX_VISITS = 20_000;

    /** Only large objects and those near the roots are compared with those of other entities. */
    private static final int MAX_SHARING_CHECKS = 32;

    private static final int LARGE_BYTES = 1 << 10;
    private static final int LARGE_ELEMENT_COUNT = 16;
    private static final int CHARACTER_SAMPLES = 8;
    private static final int ARRAY_HEADER_BYTES = 16;
    private static final int HASH_ENTRY_BYTES = 10 * ClassLayout.REFERENCE_BYTES;

    /** G1 gives whole regions to an array of half a region or more. Their size is rounded up to a power of two. */
    private static final long REGION_BYTES = Math.max(
            1 << 20, Long.highestOneBit(Math.min(64L << 30, Runtime.getRuntime().maxMemory()) / 1024 - 1));

    /**
     * An object that refers to others.
     *
     * @param weight the number of objects that it stands for, because the others were not sampled
     * @param samples how many of its elements to visit
     */
    private record Pending(Object object, double weight, int samples) {}

    /** The collections of a walk. A small walk leaves them to the next one, because growing them is most of its cost. */
    private record Scratch(Set<Object> seen, Queue<Pending> pending) {
        static final int MAX_REUSED_OBJECTS = 128;
        static final AtomicReference<@Nullable Scratch> SPARE = new AtomicReference<>();

        static Scratch take() {
            Scratch spare = SPARE.getAndSet(null);
            return spare == null
                    ? new Scratch(Collections.newSetFromMap(new IdentityHashMap<>(8)), new ArrayDeque<>(8))
                    : spare;
        }

        void release() {
            if (seen.size() <= MAX_REUSED_OBJECTS) {
                seen.clear();
                pending.clear();
                SPARE.set(this);
            }
        }
    }

    private final SharedObjects shared;
    private final int entityHash;
    private final Set<Object> seen;
    private final Queue<Pending> pending;
    private final Scratch scratch;
    private double bytes;
    private int visits;
    private int sharingChecks;

    public HeapWalk(SharedObjects shared, int entityHash) {
        this.shared = shared;
        this.entityHash = entityHash;
        this.scratch = Scratch.take();
        this.seen = scratch.seen();
        this.pending = scratch.pending();
    }

    public void addRoot(@Nullable Object root) {
        visit(root, 1, MAX_SAMPLES);
    }

    /** Returns the estimated size of everything that the roots own. Call it once. */
    public long finish() {
        for (Pending next = pending.poll(); next != null && visits < MAX_VISITS; next = pending.poll()) {
            try {
                expand(next);
            } catch (Throwable changed) { // Another thread may change a collection, and a wrapper may call user code.
                visits++;
            }
        }
        scratch.release();
        return (long) bytes;
    }

    private void visit(@Nullable Object object, double weight, int samples) {
        if (object == null || object instanceof Enum || object instanceof Class) {
            return;
        }
        visits++;
        ClassLayout layout = ClassLayout.of(object.getClass());
        boolean isLeaf = layout.references().isEmpty() && !isContainer(object, layout);
        long own = layout.bytes() + bytesOfContents(object, layout);
        if (isLeaf && own < LARGE_BYTES) {
            bytes += weight * own;
        } else if (seen.add(object) && !isShared(object, own >= LARGE_BYTES)) {
            bytes += weight * own;
            if (!isLeaf) {
                pending.add(new Pending(object, weight, samples));
            }
        }
    }

    private boolean isShared(Object object, boolean isLarge) {
        return (sharingChecks++ < MAX_SHARING_CHECKS || isLarge) && shared.isShared(object, entityHash);
    }

    private static boolean isContainer(Object object, ClassLayout layout) {
        return object instanceof Object[]
                || (layout.extendsJdk()
                        && (object instanceof Collection
                                || object instanceof Map
                                || object instanceof Optional
                                || object instanceof CompletableFuture
                                || object instanceof AtomicReference));
    }

    /** Returns the size of an array, or of the one that a class of the JDK hides. */
    private static long bytesOfContents(Object object, ClassLayout layout) {
        if (object instanceof String text) {
            return bytesOfArray((long) text.length() * bytesPerCharacter(text));
        } else if (object.getClass().isArray()) {
            int slot = ClassLayout.bytesOfSlot(object.getClass().getComponentType());
            return bytesOfArray((long) slot * Array.getLength(object)) - layout.bytes();
        } else if (!layout.extendsJdk()) {
            return 0;
        } else if (object instanceof StringBuilder text) {
            return bytesOfArray((long) text.capacity() * bytesPerCharacter(text));
        } else if (object instanceof StringBuffer text) {
            return bytesOfArray((long) text.capacity() * bytesPerCharacter(text));
        } else if (object instanceof ByteBuffer buffer) {
            return buffer.isDirect() ? 0 : bytesOfArray(buffer.capacity());
        } else if (object instanceof ByteArrayOutputStream stream) {
            return bytesOfArray(stream.size());
        } else if (object instanceof BitSet bits) {
            return bytesOfArray(bits.size() / Byte.SIZE);
        }
        return object instanceof BigInteger number ? bytesOfArray(number.bitLength() / Byte.SIZE) : 0;
    }

    /** The JVM stores text with one byte for each character only if all of them are in Latin-1. */
    private static int bytesPerCharacter(CharSequence text) {
        int samples = text.length() < LARGE_BYTES ? CHARACTER_SAMPLES : MAX_SAMPLES;
        for (int index = 0; index < text.length(); index += 1 + text.length() / samples) {
            if (text.charAt(index) > 0xFF) {
                return 2;
            }
        }
        return 1;
    }

    private static long bytesOfArray(long contentBytes) {
        long size = ARRAY_HEADER_BYTES + contentBytes;
        long unit = size >= REGION_BYTES / 2 ? REGION_BYTES : 8;
        return (size + unit - 1) / unit * unit;
    }

    private void expand(Pending next) throws IllegalAccessException {
        Object object = next.object();
        ClassLayout layout = ClassLayout.of(object.getClass());
        List<Field> references = layout.references();
        for (int index = 0; index < references.size(); index++) {
            visit(references.get(index).get(object), next.weight(), next.samples());
        }
        if (object instanceof Object[] array) {
            sample(Arrays.asList(array), next);
        } else if (!layout.extendsJdk() || isSharedCollection(object)) {
            return;
        } else if (object instanceof Collection<?> elements) {
            int slot = elements instanceof RandomAccess ? ClassLayout.REFERENCE_BYTES : HASH_ENTRY_BYTES;
            bytes += next.weight() * bytesOfArray((long) slot * elements.size());
            sample(elements, next);
        } else if (object instanceof Map<?, ?> map) {
            bytes += next.weight() * bytesOfArray((long) HASH_ENTRY_BYTES * map.size());
            sample(map.keySet(), next);
            sample(map.values(), next);
        } else if (object instanceof CompletableFuture<?> future) {
            visit(future.getNow(null), next.weight(), next.samples());
        } else if (object instanceof Optional<?> optional) {
            visit(optional.orElse(null), next.weight(), next.samples());
        } else if (object instanceof AtomicReference<?> reference) {
            visit(reference.get(), next.weight(), next.samples());
        }
    }

    private boolean isSharedCollection(Object object) {
        int size = object instanceof Map<?, ?> map ? map.size() : object instanceof Collection<?> all ? all.size() : 0;
        return size >= LARGE_ELEMENT_COUNT && shared.isShared(object, entityHash);
    }

    /** Takes evenly spaced elements of a list, and the first ones of any other collection. */
    private void sample(Collection<?> elements, Pending owner) {
        int size = elements.size();
        int count = Math.min(size, owner.samples());
        if (count == 0) {
            return;
        }
        double weight = owner.weight() * size / count;
        int samples = Math.max(MIN_SAMPLES, owner.samples() / count);
        if (elements instanceof List<?> list && elements instanceof RandomAccess) {
            for (long index = 0; index < count; index++) {
                visit(list.get((int) (index * size / count)), weight, samples);
            }
        } else {
            Iterator<?> iterator = elements.iterator();
            for (int index = 0; index < count; index++) {
                visit(iterator.next(), weight, samples);
            }
        }
    }
}
