using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.State;

namespace Store.Server;

/// <content>Restore and revert: a plan, and the one command that carries it out.</content>
sealed partial class HistoryStreams
{
    static readonly ByteString Everything = ByteString.CopyFrom(0);

    public Task RestoreAsync(RestoreRequest request, IServerStreamWriter<RestoreResponse> responseStream, RpcCall call)
    {
        responseStream = Shown(responseStream, request.Yaml, static r => r.Changes);
        return AnswerAsync(call, YamlBytes(request.Yaml), async read =>
        {
            if (!read.TryFind(request.To, out var to))
            {
                await RestoreFromBackupsAsync(read, request, responseStream, call);
                return;
            }
            read.RequireWritten(request.To, to);
            var restore = new Restore
            {
                Key = request.Key,
                RangeEnd = request.RangeEnd,
                ToRevision = to.Revision,
                PlannedRevision = request.PlannedRevision,
                OnlyDeleted = request.OnlyDeleted,
                DeleteNew = request.DeleteNew,
            };
            var response = new RestoreResponse { Header = read.Header, To = to };
            await RestoreAsync(read, restore, response, request.DryRun, request.Raw, responseStream, call);
        });
    }

    public Task RevertAsync(RevertRequest request, IServerStreamWriter<RestoreResponse> responseStream, RpcCall call)
    {
        responseStream = Shown(responseStream, request.Yaml, static r => r.Changes);
        return AnswerAsync(call, YamlBytes(request.Yaml), async read =>
        {
            _ = read.TryFind(new() { Revision = request.Revision }, out _);
            if (!read.TryFind(new() { Revision = request.Revision - 1 }, out var to))
            {
                await RevertFromBackupsAsync(read, request, responseStream, call);
                return;
            }
            var (first, last) = await RequireKeysAsync(read, new(request.Revision), request.DryRun, call);
            var restore = new Restore
            {
                Key = first ?? Everything,
                RangeEnd = last is null ? ByteString.Empty : ByteString.CopyFrom([.. last.Span, 0]),
                ToRevision = to.Revision,
                PlannedRevision = request.PlannedRevision,
                DeleteNew = true,
                UndoneRevision = request.Revision,
            };
            var response = new RestoreResponse { Header = read.Header, To = to };
            await RestoreAsync(read, restore, response, request.DryRun, request.Raw, responseStream, call);
        });
    }

    /// <summary>A revision may have changed keys far apart: whoever undoes it needs rights for each of them, and for
    /// nothing in between.</summary>
    /// <returns>Its first and its last key; null when none of them is there now or was before.</returns>
    async Task<(ByteString? First, ByteString? Last)> RequireKeysAsync(
        HistoryContext read,
        Revision revision,
        bool onlyReads,
        RpcCall call
    )
    {
        const int keysAtOnce = 1_000;
        ByteString? first = null,
            last = null;
        foreach (var keys in read.History.KeysOf(revision).Chunk(keysAtOnce))
        {
            read.Ended.ThrowIfCancellationRequested();
            first ??= keys[0];
            last = keys[^1];
            if (access.IsOff)
                continue;
            await RequireAsync(keys, onlyReads, call);
        }
        return (first, last);
    }

    async Task RequireAsync(IEnumerable<ByteString> keys, bool onlyReads, RpcCall call)
    {
        var wanted = keys.SelectMany(key =>
            (
                onlyReads ? RequiredAccess.Read(key, ByteString.Empty) : RequiredAccess.Restore(key, ByteString.Empty)
            ).Keys
        );
        await access.RequireAsync(call, new(AccessKind.Keys) { Keys = [.. wanted] });
    }

    async Task RestoreAsync(
        HistoryContext read,
        Restore restore,
        RestoreResponse response,
        bool isDryRun,
        bool isRaw,
        IServerStreamWriter<RestoreResponse> responseStream,
        RpcCall call
    )
    {
        var plan = read.History.Plan(restore);
        if (isDryRun)
        {
            var changes = read.History.Changes(plan).ToAsyncEnumerable();
            response = await SendAsync(changes, response, static r => r.Changes, responseStream, read.Ended);
            response.Kept.AddRange(read.History.Kept(plan));
            response.Totals = plan.Totals;
        }
        else
        {
            plan.Measure();
            if (restore.PlannedRevision == 0)
                restore.PlannedRevision = read.View.Revision.Value;
            response.Totals = plan.Totals;
            if (plan.Totals is not { Recreated: 0, Changed: 0, Deleted: 0 })
                await CarryOutAsync(plan, restore, response, isRaw, read, call);
        }
        await SendAsync(response, responseStream, read.Ended);
    }

    /// <summary>What this member could not hold is refused before it enters the log, as of any command
    /// (<see cref="CommandCost"/>). When it is applied it can only have become less: a key that has changed since
    /// ends it.</summary>
    async Task CarryOutAsync(
        RestorePlan plan,
        Restore restore,
        RestoreResponse response,
        bool isRaw,
        HistoryContext read,
        RpcCall call
    )
    {
        if (plan.WritesObjects && !isRaw)
            throw GoesPastKubernetes;
        if (plan.IsOutdated)
            throw StatusMapping.ToException(StoreError.PlanOutdated);
        if (plan.Bytes > flow.Bytes.Responses.Budget || plan.Totals.Deleted > options.Memory.DeletedKeys)
            throw TooMuch(plan.Bytes);
        await read.Memory.HoldAsync(plan.Bytes, read.Ended);
        await access.RequireAsync(call, RequiredAccess.Of(restore));
        var command = new Command { Restore = restore };
        read.Ended.ThrowIfCancellationRequested();
        var reply = await loop.ProposeAsync(command, call);
        if (reply.Error != StoreError.None)
            throw StatusMapping.ToException(reply.Error);
        var done = (RestoreResponse)reply.Result!.Response!;
        (response.Header, response.Totals) = (done.Header, done.Totals);
        identity.Stamp(response.Header, loop.Status);
        response.Revisions.Add(response.Header.Revision);
    }

    RpcException TooMuch(long bytes) =>
        new(
            new(
                StatusCode.ResourceExhausted,
                $"this writes {bytes >> 20} MiB at once, and the limit is {flow.Bytes.Responses.Budget >> 20} MiB: "
                    + "restore smaller ranges one after the other, or raise --read-response-bytes-max"
            )
        );

    static RpcException GoesPastKubernetes =>
        Refused(
            "these keys belong to a Kubernetes, and writing them goes past its API server: "
                + "take the objects' YAML and kubectl apply, or ask for raw keys (--raw)"
        );

    static RpcException Refused(string why) => new(new(StatusCode.FailedPrecondition, why));
}
