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
sealed class RangePageWriter(RpcCall call, FairLimiter memory, RangeRequest request) : IDisposable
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

    /// <summary>The memory for each row of a sorted or filtered range, and for its pages.</summary>
    const long ListedRowBytes = 64,
        ListedPageBytes = 1 << 20;

    FairLimiter.Permit? rowList;

    /// <summary>
    /// Reserves memory if all rows must be listed before the first one is sent. The reservation includes the pages,
    /// because calls could deadlock if they waited for more memory while holding some.
    /// </summary>
    public async ValueTask ReserveAsync(StateView view)
    {
        if (RequestValidation.IsInKeyOrder(request))
            return;
        var rows = Math.Min(view.CountKeysInRange(request), request.Limit > 0 ? request.Limit : long.MaxValue);
        rowList = await call.AcquireAsync(memory, ListedPageBytes + ListedRowBytes * rows);
    }

    /// <returns><c>false</c> if the client has disconnected.</returns>
    public async ValueTask<bool> WriteAsync(RangeRows rows, PipeWriter writer, SendTimeout timeout)
    {
        for (var scale = 1; rows.Next(scale * PageBytes) is { } page; scale = NextScale())
        {
            using var permit =
                page.Bytes > scale * MaxSmallPageBytes && rowList is null
                    ? await memory.For(call.Http).AcquireAsync(call.Aborted, 2 * page.Bytes)
                    : default;
            if (
                call.Connection?.Memory is { } buffers
                && !await buffers.WaitForCapacityAsync(timeout.Time, call.Aborted)
            )
                throw new SendTimeoutException("the client did not read its other responses");
            RangeEncoder.WriteRows(writer, page.Load(), call.Keyspace);
            if (!await timeout.FlushAsync(writer, call.Stream?.Ended ?? default))
                return false;
        }
        return true;
    }

    int NextScale() => call.Connection?.Memory.HasSpare == true && rowList is null ? SpareScale : 1;

    public void Dispose() => rowList?.Dispose();
}
