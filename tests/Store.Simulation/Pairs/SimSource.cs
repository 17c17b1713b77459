using System.Runtime.CompilerServices;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.State;
using Store.State.Links;
using Store.State.Views;

namespace Store.Simulation;

/// <summary>
/// Calls a random member of the other cluster over the link. It combines what <c>ClusterSource</c> does at the target
/// with what <c>SourceService</c> does at the source.
/// </summary>
/// <param name="tenant">The name of the tenant, or empty for the whole cluster.</param>
sealed class SimSource(ClusterPair pair, World source, SimTarget target, string tenant) : IChangeSource
{
    delegate StoreError Handler<T>(PinnedView pinned, out T response);

    delegate StoreError ReaderHandler<T>(ChangeReader reader, out T response);

    Bug Bug => pair.Options.Bug;

    public async Task<SourceInfo> DescribeAsync(DescribeRequest request, CancellationToken cancellationToken) =>
        new SourceInfo(Require(await CallAsync<SourceInfo>(pair.Link.Send, (member, respond) => member.ReadIndex(
                        error =>
                        {
                            if (
                                error == StoreError.None
                                && request.Caller is { } caller
                                && SiteExchange.Learn(
                                    member.Replica.State.View,
                                    caller,
                                    ((IChangeTarget)target).NewEpoch
                                )
                                    is { } command
                            )
                                member.Propose(command, Describe);
                            else
                                Describe(error);

                            void Describe(StoreError failure) =>
                                respond(
                                    failure != StoreError.None
                                        ? (failure, null)
                                        : Serve(member, (PinnedView pinned, out SourceInfo info) =>
                                            ChangeReader.Describe(
                                                pinned,
                                                new(request) { Tenant = tenant },
                                                source.WallClocks.Read(default).WallMs,
                                                out info
                                            )
                                        )
                                );
                        }
                    ))))
        {
            // The simulation has no duplicate sites.
            Callback = new(),
        };

    public async IAsyncEnumerable<ChangeBatch> CopyAsync(
        SourceIdentity identity,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var copy = await ReadAsync(identity, (ChangeReader reader, out List<ChangeBatch> batches) =>
        {
            batches = [.. reader.Copy()];
            return StoreError.None;
        });
        foreach (var batch in Require(copy))
            yield return Require(
                await CallAsync<ChangeBatch>(pair.Link.Send, (_, respond) => respond((StoreError.None, batch)))
            );
    }

    public async Task<PullResponse?> PullAsync(PullRequest request, CancellationToken cancellationToken)
    {
        request.WithMetadata &= Bug != Bug.OmitLeaseList;
        var maxBytes = pair.Random.Next(100, 5_000);
        var pulled = await ReadAsync(request.Identity, (ChangeReader reader, out PullResponse response) =>
            reader.Pull(request, source.WallClocks.Read(default).WallMs, out response, maxBytes)
        );
        if (pulled.Error == StoreError.Compacted)
            return null;
        var response = Require(pulled);
        pair.Report.PartialPulls += response.Batch.Revision < response.SourceRevision ? 1 : 0;
        return response;
    }

    public async Task<ContentDigest> DigestAsync(DigestRequest request, CancellationToken cancellationToken) =>
        Require(
            await ReadAsync(request.Identity, (ChangeReader reader, out ContentDigest digest) =>
                reader.Digest(request, () => { }, out digest)
            )
        );

    public async Task<bool> FenceAsync(FenceRequest request, CancellationToken cancellationToken)
    {
        if (Bug == Bug.SkipFence)
            return true;
        var fenced = await WriteAsync(() => new() { Fence = request });
        return fenced.Error != StoreError.FenceRejected && Require(fenced);
    }

    public async Task UnfenceAsync(UnfenceRequest request, CancellationToken cancellationToken) =>
        Require(await WriteAsync(() => new() { Unfence = InjectBug(request) }));

    public void Dispose() { }

    UnfenceRequest InjectBug(UnfenceRequest request) =>
        Bug == Bug.UnfenceAnyAttempt && source.Committed.Reference.View.Replication.Record.Fence?.Attempt is { } latest
            ? new(request) { Attempt = latest }
            : request;

    static T Require<T>((StoreError Error, T? Response) result) =>
        result.Error switch
        {
            StoreError.None => result.Response!,
            StoreError.SourceChanged or StoreError.Compacted or StoreError.FutureRevision =>
                throw ReplicationException.Outdated($"{result.Error}"),
            _ => throw new ReplicationException(ProblemReason.SourceUnreachable, $"{result.Error}"),
        };

    Task<(StoreError Error, bool Response)> WriteAsync(Func<ReplicationCommand> command) =>
        CallAsync<bool>(pair.Link.SendWrite, (member, respond) =>
            member.Propose(command(), error => respond((error, true)))
        );

    Task<(StoreError Error, T? Response)> ReadAsync<T>(SourceIdentity identity, ReaderHandler<T> handler) =>
        ReadAsync(
            (PinnedView pinned, out T response) =>
            {
                response = default!;
                return ChangeReader.Open(pinned, identity) is { } reader
                    ? handler(reader, out response)
                    : StoreError.SourceChanged;
            }
        );

    Task<(StoreError Error, T? Response)> ReadAsync<T>(Handler<T> handler) =>
        CallAsync<T>(pair.Link.Send, (member, respond) => member.ReadIndex(error =>
            {
                if (error == StoreError.None)
                    ServeWhenComplete(member, handler, respond);
                else
                    respond((error, default));
            }));

    void ServeWhenComplete<T>(SimMember member, Handler<T> handler, Action<(StoreError, T?)> respond) =>
        member.RunAfter(pair.Random.Next(3_000), () => member.Process(() =>
            {
                if (member.Replica.State.View.Incomplete is null)
                    respond(Serve(member, handler));
                else
                    ServeWhenComplete(member, handler, respond);
            }));

    static (StoreError, T?) Serve<T>(SimMember member, Handler<T> handler)
    {
        using var pinned = member.Replica.State.View.Pin();
        return (handler(pinned, out var response), response);
    }

    /// <summary>The timeout is shorter than the server's, so that more attempts fit into a run.</summary>
    Task<(StoreError Error, T? Response)> CallAsync<T>(
        Action<World, Action> send,
        Action<SimMember, Action<(StoreError, T?)>> serve
    ) =>
        target.Start<(StoreError, T?)>(done =>
        {
            pair.Schedule.After(pair.Random.Next(300_000, 1_000_000), () => done((StoreError.Timeout, default)));
            send(source, () =>
            {
                if (pair.AnyMember(source) is { } member)
                    serve(member, result => pair.Link.Send(pair.Other(source), () => done(result)));
            });
        });
}
