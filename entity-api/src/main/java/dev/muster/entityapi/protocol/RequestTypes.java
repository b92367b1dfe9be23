package dev.muster.entityapi.protocol;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.codec.Cbor;
import dev.muster.entityapi.codec.Component;
import dev.muster.entityapi.codec.EncodedValue;
import dev.muster.entityapi.codec.ReleaseMismatchException;
import dev.muster.entityapi.codec.SchemaDescriber;
import dev.muster.entityapi.codec.TypeCodec;
import dev.muster.entityapi.codec.WireCodec;
import dev.muster.entityapi.codec.WireNames;
import dev.muster.entityapi.protocol.UpcastRegistry.Downcast;
import dev.muster.entityapi.protocol.UpcastRegistry.RequestUpcast;
import dev.muster.sharding.Entity;
import dev.muster.sharding.Request;
import dev.muster.sharding.UnserializableMessage;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The request types of one entity type and their reply types, as the entity's class declares them. Effectively
 * immutable once the owning {@link TypeProtocol} has been constructed.
 */
public final class RequestTypes {
    private final Class<?> entityClass;
    private final String entityName;
    private final Map<String, RequestType> byName = new HashMap<>();
    private final Map<Class<?>, RequestType> byClass = new HashMap<>();
    private final Map<Class<?>, Downcast> downcasts = new HashMap<>();

    /** The records that the requests can contain. A caller could write one of them back after getting it in a reply. */
    private final Set<Class<?>> writableRecords = new HashSet<>();

    private final Set<Class<?>> withWritableReply = new HashSet<>();

    /**
     * One version of a request, with the codecs for the request and its reply.
     *
     * @param name the wire name; from version 2 on it includes the version, as in {@code Add@2}
     * @param type the class whose handler receives the request; for a legacy version, the result type of the upcast
     * @param upcast null for a version that has its own handler
     */
    record RequestType(
            String name,
            Class<?> type,
            TypeCodec request,
            TypeCodec reply,
            @Nullable Function<Object, Object> upcast) {}

    /** Creates an empty table, and verifies that every request that the class declares has a handler or an upcast. */
    RequestTypes(Class<?> entityClass, Set<Class<?>> handled, Set<Class<?>> upcast) {
        this.entityClass = entityClass;
        this.entityName = WireNames.nameOf(entityClass);
        requireAllHandled(entityClass, handled, upcast);
    }

    Class<?> entityClass() {
        return entityClass;
    }

    /** Validates and registers a request, and returns its protocol line. */
    String add(Class<?> request, SchemaDescriber describer) {
        JavaType type = resolveRequestType(request, entityClass);
        if (!Component.isRecordLike(request)
                || request.getTypeParameters().length != type.getBindings().size()) {
            throw new IllegalArgumentException(WireNames.displayName(request) + " has a handler in " + entityName
                    + " but is not a record without type parameters; every request must be such a record"
                    + SchemaDescriber.recordHint(request));
        }
        JavaType reply = resolveReplyType(type);
        String location = WireNames.displayName(request);
        RequestType requestType = new RequestType(
                WireNames.versionedNameOf(request),
                request,
                TypeCodec.of(type, location),
                TypeCodec.of(reply, "the reply to " + location),
                null);
        register(requestType);
        byClass.put(request, requestType);
        describer.recordExplicitRequestName(request);
        return entityName + " request " + describe(requestType, location, describer);
    }

    /**
     * Validates and registers a legacy version of a request that has already been {@linkplain #add added}, and returns
     * its protocol line.
     */
    String addLegacy(Class<?> legacy, RequestUpcast upcast, SchemaDescriber describer) {
        String location = WireNames.displayName(legacy);
        if (!Component.isRecordLike(legacy) || legacy.getTypeParameters().length > 0) {
            throw new IllegalArgumentException(location + ", which " + entityName
                    + " upcasts, must be a record without type parameters" + SchemaDescriber.recordHint(legacy));
        }
        RequestType current = byClass.get(upcast.current());
        if (current == null) {
            throw new IllegalArgumentException(entityName + " upcasts " + location + " to "
                    + WireNames.displayName(upcast.current()) + ", which has no handler; add on("
                    + upcast.current().getSimpleName() + ".class, ...)");
        }
        TypeCodec codec = TypeCodec.of(WireCodec.typeFactory().constructType(legacy), location);
        RequestType requestType = new RequestType(
                WireNames.versionedNameOf(legacy), current.type(), codec, current.reply(), upcast.function());
        register(requestType);
        return entityName + " earlier request " + describe(requestType, location, describer);
    }

    /** Validates and registers a downcast to a legacy version that has already been {@linkplain #addLegacy added}. */
    void addDowncast(Class<?> current, Downcast downcast) {
        RequestType legacy = byName.get(WireNames.versionedNameOf(downcast.legacy()));
        if (legacy == null
                || legacy.type() != current
                || legacy.request().type().getRawClass() != downcast.legacy()) {
            throw new IllegalArgumentException(entityName + " downcasts " + WireNames.displayName(current) + " to "
                    + WireNames.displayName(downcast.legacy())
                    + "; declare upcastRequest(...) for the reverse conversion, too");
        }
        downcasts.put(current, downcast);
    }

    /**
     * Finds the replies that share a record with a request, once all requests have been added.
     *
     * @param canWriteBack tests whether the request with a name can replace stored data
     */
    void findWritableReplies(Predicate<String> canWriteBack) {
        byName.values().stream()
                .filter(type -> canWriteBack.test(type.name()))
                .forEach(type -> writableRecords.addAll(type.request().findRecordClasses()));
        byClass.values().stream()
                .filter(request ->
                        !Collections.disjoint(writableRecords, request.reply().findRecordClasses()))
                .forEach(request -> withWritableReply.add(request.type()));
    }

    boolean canContain(Class<?> record) {
        return writableRecords.contains(record);
    }

    /** Encodes a reply. One that could be written back shows its caller which of its components have values. */
    Cbor encodeReply(Class<?> request, @Nullable Object reply, boolean isStored) {
        return getByClass(request).reply().encodeReply(reply, withWritableReply.contains(request), isStored);
    }

    /** Downcasts a request and encodes the result; returns null if the request has no downcast. */
    @Nullable
    EncodedValue encodeDowncast(Object request) {
        Downcast downcast = downcasts.get(request.getClass());
        if (downcast == null) {
            return null;
        }
        RequestType legacy = Objects.requireNonNull(byName.get(WireNames.versionedNameOf(downcast.legacy())));
        Object value = downcast.function().apply(request);
        if (value == null) {
            throw new UnserializableMessage(
                    "the downcastRequest(...) of " + WireNames.displayName(request.getClass()) + " returned null");
        }
        return new EncodedValue(legacy.name(), legacy.request().encode(value));
    }

    /** Returns the wire names of all versions that are dispatched to the handler of a request class. */
    List<String> wireNamesOf(Class<?> request) {
        return byName.values().stream()
                .filter(requestType -> requestType.type() == request)
                .map(RequestType::name)
                .sorted()
                .toList();
    }

    /** Returns the classes of all versions that are dispatched to the handler of a request class, ordered by name. */
    List<Class<?>> versionsOf(Class<?> request) {
        return byName.values().stream()
                .filter(requestType -> requestType.type() == request)
                .sorted(Comparator.comparing(RequestType::name))
                .<Class<?>>map(requestType -> requestType.request().type().getRawClass())
                .toList();
    }

    /** Creates a codec for a request to entities of a class. */
    public static TypeCodec requestCodecOf(Class<?> entityClass, Class<?> request) {
        return TypeCodec.of(resolveRequestType(request, entityClass), WireNames.displayName(request));
    }

    /** Creates a codec for the replies to such a request. */
    public static TypeCodec replyCodecOf(Class<?> entityClass, Class<?> request) {
        return TypeCodec.of(
                resolveReplyType(resolveRequestType(request, entityClass)),
                "the reply to " + WireNames.displayName(request));
    }

    Collection<RequestType> all() {
        return byName.values();
    }

    private static String describe(RequestType requestType, String location, SchemaDescriber describer) {
        return requestType.name()
                + describer.describeComponents(requestType.request().type(), location) + " -> "
                + describer.describe(requestType.reply().type(), "the reply to " + location);
    }

    RequestType getByClass(Class<?> request) {
        RequestType requestType = byClass.get(request);
        if (requestType == null) {
            throw new UnserializableMessage(entityName + " has no request " + request.getName());
        }
        return requestType;
    }

    /**
     * Looks up the type of a received request.
     *
     * @throws ReleaseMismatchException if this release does not have the request
     */
    RequestType getByWireName(EncodedValue encoded) {
        RequestType requestType = byName.get(encoded.name());
        if (requestType == null) {
            throw new ReleaseMismatchException(entityName + " has no request [" + encoded.name() + "]");
        }
        return requestType;
    }

    static JavaType resolveReplyType(JavaType request) {
        JavaType[] arguments = request.findTypeParameters(Request.class);
        if (arguments.length < 2) {
            throw new IllegalArgumentException(WireNames.displayName(request.getRawClass())
                    + " declares no reply type; use Void, or in Kotlin Unit instead of Nothing");
        }
        return arguments[1];
    }

    /**
     * Resolves the generic type of a request. A request that is nested in a generic entity class may have the same type
     * parameters as that class.
     */
    static JavaType resolveRequestType(Class<?> request, Class<?> entityClass) {
        int parameters = request.getTypeParameters().length;
        Class<?> outer = request.getEnclosingClass();
        if (parameters == 0 || outer == null || !outer.isAssignableFrom(entityClass)) {
            return WireCodec.typeFactory().constructType(request);
        }
        JavaType[] typeArguments =
                WireCodec.typeFactory().constructType(entityClass).findTypeParameters(outer);
        return typeArguments.length == parameters
                ? WireCodec.typeFactory().constructParametricType(request, typeArguments)
                : WireCodec.typeFactory().constructType(request);
    }

    private void register(RequestType requestType) {
        RequestType other = byName.putIfAbsent(requestType.name(), requestType);
        if (other != null) {
            throw new IllegalArgumentException(entityName + " has two requests with the wire name " + requestType.name()
                    + ": " + other.request().type().getRawClass().getName() + " and "
                    + requestType.request().type().getRawClass().getName()
                    + "; give one of them a different name with @Wire");
        }
    }

    private static void requireAllHandled(Class<?> entityClass, Set<Class<?>> handled, Set<Class<?>> upcast) {
        for (Class<?> protocol : findDeclaredRequestTypes(entityClass, handled)) {
            for (Class<?> request : WireNames.leafSubtypes(protocol)) {
                if (!handled.contains(request) && !upcast.contains(request)) {
                    throw new IllegalArgumentException(entityClass.getSimpleName() + " has no handler for "
                            + request.getSimpleName() + "; add on(" + request.getSimpleName()
                            + ".class, ...) to its constructor");
                }
            }
        }
    }

    /**
     * Finds the sealed supertypes of the handled requests, and the requests that are declared inside the entity's
     * class.
     */
    private static Set<Class<?>> findDeclaredRequestTypes(Class<?> entityClass, Set<Class<?>> handled) {
        Set<Class<?>> found = new LinkedHashSet<>();
        for (Class<?> type = entityClass; type != Entity.class && type != null; type = type.getSuperclass()) {
            Arrays.stream(type.getDeclaredClasses())
                    .filter(nested -> Request.class.isAssignableFrom(nested))
                    .filter(nested -> WireNames.isSealedHierarchy(nested) || Component.isRecordLike(nested))
                    .forEach(found::add);
        }
        List<Class<?>> pending = new ArrayList<>(handled);
        while (!pending.isEmpty()) {
            Class<?> member = pending.remove(pending.size() - 1);
            List<Class<?>> parents = new ArrayList<>(List.of(member.getInterfaces()));
            if (member.getSuperclass() != null) {
                parents.add(member.getSuperclass());
            }
            for (Class<?> parent : parents) {
                if (WireNames.isSealedHierarchy(parent)
                        && Request.class.isAssignableFrom(parent)
                        && found.add(parent)) {
                    pending.add(parent);
                }
            }
        }
        return found;
    }
}
