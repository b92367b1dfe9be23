/**
 * Views. A {@link dev.muster.runtime.view.TableFiller} follows the change log and keeps the rows current, and a
 * {@link dev.muster.runtime.view.QueryPlanner} turns queries into ranges of order-preserving keys.
 */
@Internal
@NullMarked
package dev.muster.runtime.view;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
