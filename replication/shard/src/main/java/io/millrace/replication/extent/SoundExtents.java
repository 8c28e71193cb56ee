package io.millrace.replication.extent;

import io.millrace.replication.state.EpochStart;
import io.millrace.replication.state.row.EpochRow;
import io.millrace.storage.Rows;
import io.millrace.storage.clean.ExtentCheck;
import io.millrace.storage.index.ExtentRow;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Verifies whole extents for a copy, with every check that a consumer's read makes. Not thread safe. */
public final class SoundExtents implements ExtentCheck {
    private final Rows rows;
    private final Map<Integer, List<EpochStart>> epochs = new HashMap<>();

    /** @param rows the view in which the extents were found */
    public SoundExtents(Rows rows) {
        this.rows = rows;
    }

    @Override
    public boolean isSound(ExtentRow extent, ByteBuffer bytes) {
        if (extent.factsLength() != 0) {
            return false; // this version cannot verify them
        }
        ExtentReader reader = new ExtentReader(
                ExtentReader.Bytes.of(bytes),
                extent,
                epochs.computeIfAbsent(extent.partition(), partition -> EpochRow.all(rows, partition)));
        try {
            return reader.isEnd(reader.verify(reader.start(), bytes.duplicate()));
        } catch (ExtentReader.DamageException e) {
            return false;
        }
    }
}
