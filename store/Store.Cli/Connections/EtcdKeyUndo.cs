using Google.Protobuf;
using Grpc.Core;
using Store.Client;
using Store.Kubernetes.Objects;
using Store.Kubernetes.Undo;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.State.History;

namespace Store.Cli.Connections;

/// <summary>
/// Writes the plan of a shadow to etcd, and responds as a member does. Each transaction compares the revisions that the
/// plan saw, so a shadow that is behind cannot overwrite a newer write.
/// </summary>
/// <param name="plannedRevision">The revision of the plan that the user has confirmed, or 0.</param>
sealed class EtcdKeyUndo(IObjectStorage etcd, long plannedRevision, bool isRaw, bool checksOnly)
{
    /// <summary>Within the defaults of etcd's --max-request-bytes and --max-txn-ops.</summary>
    const int MaxBytes = 1 << 20,
        MaxOperations = 128;

    readonly RestoreResponse result = new();

    /// <param name="plan">The responses of a dry run.</param>
    public async IAsyncEnumerable<RestoreResponse> ApplyAsync(IAsyncEnumerable<RestoreResponse> plan)
    {
        var changes = await ReadAsync(plan);
        ClientException? failure = null;
        try
        {
            foreach (var txn in UndoTransactions.Of(changes, MaxBytes, MaxOperations))
                await (checksOnly ? CheckAsync(txn) : WriteAsync(txn));
        }
        catch (ClientException exception) when (result.Revisions.Count > 0)
        {
            failure = exception;
            result.Totals = null;
        }
        yield return result;
        if (failure is not null)
            throw failure;
    }

    async Task<List<Change>> ReadAsync(IAsyncEnumerable<RestoreResponse> plan)
    {
        List<Change> changes = [];
        await foreach (var response in plan)
        {
            result.Header ??= response.Header;
            result.To ??= response.To;
            result.Totals = response.Totals;
            changes.AddRange(response.Changes);
        }
        if (!isRaw && changes.Exists(change => change.ObjectKey() is not null))
            throw new ConfigurationException("these keys belong to Kubernetes; restore them through the API server");
        return plannedRevision != 0 && changes.Exists(change => change.Position?.Revision > plannedRevision)
            ? throw Aborted("keys have changed since the plan was computed, so nothing was written")
            : changes;
    }

    /// <summary>etcd authorizes a transaction before it evaluates the comparison, which is never true.</summary>
    async Task CheckAsync(TxnRequest txn)
    {
        foreach (var operation in txn.Success)
            operation.RequestPut?.Value = ByteString.Empty;
        txn.Compare[0].ModRevision = -1;
        await etcd.TxnAsync(txn);
    }

    async Task WriteAsync(TxnRequest txn)
    {
        var response = await etcd.TxnAsync(txn);
        if (!response.Succeeded)
            throw Aborted(
                "keys in etcd have changed since the plan was computed, so "
                    + (
                        result.Revisions.Count == 0
                            ? "nothing was written"
                            : "request a new plan for the remaining keys"
                    )
            );
        result.Header = response.Header;
        result.Revisions.Add(response.Header.Revision);
    }

    static ClientException Aborted(string message) => new(message, new RpcException(new(StatusCode.Aborted, message)));
}
