using Grpc.Core;
using Store.Cli.Output;
using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.EtcdFormat;
using Store.State.Tenants;

namespace Store.Cli.Tenants;

/// <summary>
/// The client of <c>TenantService.Import</c>. Failures are thrown as in <see cref="TenantInvocation"/>.
/// </summary>
sealed class TenantUpload(TenantInvocation run, TenantImportStart start, ImportedBackend content)
{
    /// <summary>Lets the member check the tenant's state and limits without changing anything.</summary>
    public Task CheckAsync() => SendAsync([new() { Start = new(start) { DryRun = true } }]);

    public Task<TenantResponse> RunAsync() => SendAsync(Requests());

    IEnumerable<TenantImportRequest> Requests()
    {
        yield return new() { Start = start };
        var progress = new ProgressPrinter(run.Error);
        var sent = 0L;
        foreach (var batch in Batches().OfType<TenantBatch>())
        {
            yield return new() { Leases = { batch.Leases }, Puts = { batch.Puts } };
            progress.Report($"Imported {sent += batch.Puts.Count} of {start.Keys} keys.");
        }
        yield return new() { IsLast = true };
    }

    IEnumerable<TenantBatch?> Batches()
    {
        var batcher = new TenantBatcher(int.MaxValue);
        foreach (var lease in content.Leases)
            yield return batcher.Add(lease);
        foreach (var put in content.Puts)
            yield return batcher.Add(put);
        yield return batcher.Flush();
    }

    /// <summary>Sends one request at a time, and returns the response to the last one.</summary>
    Task<TenantResponse> SendAsync(IEnumerable<TenantImportRequest> requests) =>
        run.Connection.Member.InvokeAsync(
            async (channel, headers) =>
            {
                using var call = new TenantService.TenantServiceClient(channel).Import(headers);
                var response = new TenantResponse();
                foreach (var request in requests)
                {
                    // If the write fails, reading the response reports the member's status.
                    await call.RequestStream.WriteAsync(request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    response = await call.ResponseStream.MoveNext(CancellationToken.None)
                        ? call.ResponseStream.Current
                        : throw new RpcException(new(StatusCode.Aborted, "the stream ended early"));
                }
                // Waiting for the status keeps the call from being recorded as canceled.
                await call.ResponseStream.MoveNext(CancellationToken.None);
                return response;
            },
            CancellationToken.None
        );
}
