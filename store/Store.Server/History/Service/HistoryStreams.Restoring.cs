using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.History;
using Store.Protocol.Replicated;
using Store.State;

namespace Store.Server;

/// <content>Restore and revert: a plan, and the one command that carries it out.</content>
public sealed partial class HistoryStreams
{
    static readonly ByteString Everything = ByteString.CopyFrom(0);

    public override Task Restore(
        RestoreRequest request,
        IServerStreamWriter<RestoreResponse> responseStream,
        ServerCallContext context
    )
    {
        if (request.Key.IsEmpty)
            throw StatusMapping.ToException(StoreError.KeyNotProvided);
        // Who may only read may look at a plan.
        var required = request.DryRun
            ? RequiredAccess.Read(request.Key, request.RangeEnd)
            : RequiredAccess.Restore(request.Key, request.RangeEnd);
        responseStream = Shown(responseStream, request.Yaml, static r => r.Changes);
        return AnswerAsync(context, required, YamlBytes(request.Yaml), async read =>
        {
            if (!read.TryFind(request.To, out var to))
            {
                await RestoreFromBackupsAsync(read, request, responseStream, context);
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
            await RestoreAsync(read, restore, response, request.DryRun, request.Raw, responseStream, context);
        });
    }

    public override Task Revert(
        RevertRequest request,
        IServerStreamWriter<RestoreResponse> responseStream,
        ServerCallContext context
    )
    {
        responseStream = Shown(responseStream, request.Yaml, static r => r.Changes);
        // Which keys the revision has changed may be known to backups alone, and they take long to tell.
        return AnswerAsync(context, RequiredAccess.ReadAnyKey, YamlBytes(request.Yaml), async read =>
        {
            _ = read.TryFind(new() { Revision = request.Revision }, out _);
            if (!read.TryFind(new() { Revision = request.Revision - 1 }, out var to))
            {
                await RevertFromBackupsAsync(read, request, responseStream, context);
                return;
            }
            var (first, last) = await RequireKeysAsync(read, new(request.Revision), request.DryRun, context);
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
            await RestoreAsync(read, restore, response, request.DryRun, request.Raw, responseStream, context);
        });
    }

    /// <summary>A revision may have changed keys far apart: whoever undoes it needs rights for each of them, and for
    /// nothing in between.</summary>
    /// <returns>Its first and its last key; null when none of them is there now or was before.</returns>
    async Task<(ByteString? First, ByteString? Last)> RequireKeysAsync(
        HistoryContext read,
        Revision revision,
        bool onlyReads,
        ServerCallContext context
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
            await RequireAsync(keys, onlyReads, context);
        }
        return (first, last);
    }

    async Task RequireAsync(IEnumerable<ByteString> keys, bool onlyReads, ServerCallContext context)
    {
        var wanted = keys.SelectMany(key =>
            (
                onlyReads ? RequiredAccess.Read(key, ByteString.Empty) : RequiredAccess.Restore(key, ByteString.Empty)
            ).Keys
        );
        await access.RequireAsync(context, new(AccessKind.Keys) { Keys = [.. wanted] });
    }

    async Task RestoreAsync(
        HistoryContext read,
        Restore restore,
        RestoreResponse response,
        bool isDryRun,
        bool isRaw,
        IServerStreamWriter<RestoreResponse> responseStream,
        ServerCallContext context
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
                await CarryOutAsync(plan, restore, response, isRaw, read, context);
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
        ServerCallContext context
    )
    {
        if (plan.WritesObjects && !isRaw)
            throw GoesPastKubernetes;
        if (plan.IsOutdated)
            throw StatusMapping.ToException(StoreError.PlanOutdated);
        if (plan.Bytes > flow.Bytes.Responses.Budget || plan.Totals.Deleted > options.Memory.DeletedKeys)
            throw TooMuch(plan.Bytes);
        await read.Memory.HoldAsync(plan.Bytes, read.Ended);
        var http = context.GetHttpContext();
        var bearer = await access.AdmitAsync(http, RequiredAccess.Of(restore));
        if (bearer.Error != StoreError.None)
            throw StatusMapping.ToException(bearer.Error);
        var command = new Command { Restore = restore };
        new RpcCall(http, bearer.Credentials).Sign(command);
        read.Ended.ThrowIfCancellationRequested();
        var reply = await loop.ProposeAsync(command);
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
