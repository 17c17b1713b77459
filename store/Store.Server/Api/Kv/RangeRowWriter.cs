using System.IO.Pipelines;

namespace Store.Server;

/// <summary>Rows on their way into a response's pipe, which wait for the client after each piece.</summary>
/// <param name="pieceBytes">That lie there at most while the client does not read.</param>
sealed class RangeRowWriter(PipeWriter writer, SendTimeout sendTimeout, int pieceBytes = EncodedResponse.FlushBytes)
{
    /// <summary>A frame of HTTP/2.</summary>
    const int SpanBytes = 16 << 10;

    int unflushed;

    /// <summary>False when the client is gone.</summary>
    public async ValueTask<bool> WriteAsync(
        IReadOnlyList<ReadOnlyMemory<byte>> rows,
        CancellationToken cancellationToken
    )
    {
        for (var next = 0; next < rows.Count; )
        {
            next = WriteSome(rows, next);
            if (unflushed < pieceBytes)
                continue;
            unflushed = 0;
            if (!await sendTimeout.FlushAsync(writer, cancellationToken))
                return false;
        }

        return true;
    }

    /// <summary>One row at least, into one span of the pipe: to ask for a span takes longer than to copy a
    /// row.</summary>
    /// <returns>The first that is left.</returns>
    int WriteSome(IReadOnlyList<ReadOnlyMemory<byte>> rows, int first)
    {
        var (end, bytes) = (first + 1, RangeEncoding.RowBytes(rows[first].Length));
        while (end < rows.Count && bytes + RangeEncoding.RowBytes(rows[end].Length) <= SpanBytes)
            bytes += RangeEncoding.RowBytes(rows[end++].Length);
        var span = writer.GetSpan(bytes);
        for (var i = first; i < end; i++)
            span = span[RangeEncoding.WriteRow(span, rows[i].Span)..];
        writer.Advance(bytes);
        unflushed += bytes;
        return end;
    }
}
