package dev.muster.entities.behavior;

/** Gives an entity's code the features of its instance, which belong to a higher layer. */
public interface FeatureSource {
    /** Returns the feature of a class, and creates it if necessary. */
    <F> F getOrCreateFeature(Class<F> type);
}
