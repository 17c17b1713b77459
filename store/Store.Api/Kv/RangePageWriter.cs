using System.IO.Pipelines;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State.Requests;
using Store.State.Views;

namespace Store.Api.Kv;

/// <summary>
/// Sends a range one page at a time. While it waits for the client, a range in key order holds only the buffer of that
/// page, which is charged to its connection. It therefore delays no other response.
/// </summary>
sealed class RangePageWriter(RpcCall call, FlowController flow) : IDisposable
{
    /// <summary>A little less than one span of the encoder, so that most pages use one pooled buffer.</summary>
    const int PageBytes = 56 << 10;

    /// <summary>A larger page ends in a large value, and needs a permit until it is sent.</summary>
    const int MaxSmallPageBytes = 128 << 10;

    /// <summary>
    /// The factor for both sizes while memory is plentiful. Each page waits for its turn at several threads, so the
    /// number of pages determines how long a large list takes on a busy member.
    /// </summary>
    const int SpareScale = 8;

    /// <summary>The part of a reservation that is for the pages.</summary>
    const long ReservedPageBytes = 1 << 20;

    readonly FairLimiter memory = flow.Bytes.Responses;
    FairLimiter.Permit? reservation;

    /// <summary>Reserves memory for the ranges that must be sorted before their first row is sent.</summary>
    public ValueTask ReserveAsync(StateView view, params IEnumerable<RangeRequest> ranges) =>
        ReserveAsync(
            ranges
                .Where(range => !RequestValidation.IsInKeyOrder(range))
                .Sum(range => RangeRows.MaxSortBytesOf(view.CountKeysInRange(range)))
        );

    /// <summary>
    /// Reserves memory that the response holds until it is sent, if there is any. The reservation includes the pages,
    /// because calls could deadlock if they waited for more memory while holding some.
    /// </summary>
    public async ValueTask ReserveAsync(long bytes)
    {
        if (bytes > 0)
            reservation = await call.AcquireAsync(memory, ReservedPageBytes + bytes);
    }

    /// <param name="tag">The field number and wire type of the rows.</param>
    /// <returns><c>false</c> if the client has disconnected.</returns>
    public async ValueTask<bool> WriteAsync(
        RangeRows rows,
        PipeWriter writer,
        SendTimeout timeout,
        byte tag = RangeEncoder.RowTag
    )
    {
        for (var scale = 1; await NextAsync(rows, scale * PageBytes) is { } page; scale = NextScale())
        {
            using var permit =
                page.Bytes > scale * MaxSmallPageBytes && reservation is null
                    ? await memory.For(call.Http).AcquireAsync(call.Aborted, 2 * page.Bytes)
                    : default;
            if (
                call.Connection?.Memory is { } buffers
                && !await buffers.WaitForCapacityAsync(timeout.Time, call.Aborted)
            )
                throw new SendTimeoutException("the client did not read its other responses");
            RangeEncoder.WriteRows(writer, page.Load(), call.Keyspace, tag);
            if (!await timeout.FlushAsync(writer, call.Stream?.Ended ?? default))
                return false;
        }
        return true;
    }

    async ValueTask<RowPage?> NextAsync(RangeRows rows, long maxBytes)
    {
        using var permit = rows.IsScan ? await call.AcquireAsync(flow.Scheduler.Scans) : default;
        return rows.Next(maxBytes);
    }

    int NextScale() => call.Connection?.Memory.HasSpare == true && reservation is null ? SpareScale : 1;

    public void Dispose() => reservation?.Dispose();
}
