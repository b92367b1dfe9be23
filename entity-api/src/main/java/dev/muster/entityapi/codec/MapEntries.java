package dev.muster.entityapi.codec;

import com.fasterxml.jackson.databind.JavaType;
import dev.muster.entityapi.schema.ValueShape;
import dev.muster.membership.wire.InvalidInputException;
import dev.muster.sharding.UnserializableMessage;
import dev.muster.sharding.Wire;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Encodes a map whose keys have no text form, such as records, as a list of entries. Its protocol line describes a set
 * of records, so the rules for releases apply to the components of the keys as well.
 */
record MapEntries(JavaType mapType) implements Converter {
    @Wire(ValueShape.Struct.MAP_ENTRY)
    record MapEntry<K, V>(K key, V value) {}

    static boolean appliesTo(JavaType type) {
        if (!type.isMapLikeType()) {
            return false;
        }
        JavaType key = type.getKeyType();
        Set<JavaType> visited = new HashSet<>();
        Converter converter = Converters.find(key.getRawClass());
        while (converter != null && visited.add(key)) {
            if (converter instanceof JsonNodeConverter) {
                return true;
            }
            key = converter.supportedType(key);
            converter = Converters.find(key.getRawClass());
            if (converter == null && !SchemaDescriber.isTextKey(key.getRawClass())) {
                return true;
            }
        }
        return Component.isRecordLike(key.getRawClass()) || WireNames.isSealedHierarchy(key.getRawClass());
    }

    static List<MapEntry<?, ?>> listOf(Map<?, ?> map) {
        List<MapEntry<?, ?>> entries = new ArrayList<>(map.size());
        map.forEach((key, value) -> entries.add(new MapEntry<>(key, value)));
        return entries;
    }

    JavaType entryType() {
        return WireCodec.typeFactory()
                .constructParametricType(MapEntry.class, mapType.getKeyType(), mapType.getContentType());
    }

    @Override
    public JavaType supportedType(JavaType declared) {
        return WireCodec.typeFactory().constructCollectionType(List.class, entryType());
    }

    @Override
    public Object toSupported(Object value) {
        List<MapEntry<?, ?>> entries = listOf((Map<?, ?>) value);
        entries.forEach(MapEntries::requireKey);
        return entries;
    }

    @Override
    public Object fromSupported(Object supported) {
        Map<Object, Object> map = mapType.isTypeOrSubTypeOf(SortedMap.class) ? new TreeMap<>() : new LinkedHashMap<>();
        List<?> entries = (List<?>) supported;
        for (Object element : entries) {
            MapEntry<?, ?> entry = requireKey((MapEntry<?, ?>) element);
            map.put(entry.key(), entry.value());
        }
        if (map.size() < entries.size()) {
            String reason = "two entries of a map have the same key";
            throw new UnserializableMessage(reason, new InvalidInputException(reason));
        }
        return map;
    }

    private static MapEntry<?, ?> requireKey(@Nullable MapEntry<?, ?> entry) {
        if (entry == null || entry.key() == null) {
            throw new UnserializableMessage("a map in it has null for a key");
        }
        return entry;
    }
}
