using System.Runtime.CompilerServices;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Agent.Format;
using Store.Agent.Targets;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;

namespace Store.Agent.Members;

/// <summary>A copy that is under way: what it is of, then its content.</summary>
public sealed class MemberCopy(CopyHead head, AsyncServerStreamingCall<CopyResponse> call) : IDisposable
{
    public CopyHead Head { get; } = head;

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        while (await MemberClient.AskAsync(() => call.ResponseStream.MoveNext(cancellationToken)))
            yield return call.ResponseStream.Current.Blob.Memory;
    }

    public void Dispose() => call.Dispose();
}

/// <summary>What the agent asks of members. Failures are <see cref="BackupException"/>s.</summary>
public sealed class MemberClient : IDisposable
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    readonly MemberOptions options;
    readonly GrpcChannel channel;
    string? token;

    public MemberClient(MemberOptions options)
    {
        this.options = options;
        if (options.CaFile is { } file)
            _ = CertificateFiles.ReadCas(file);
        channel = Open(options.Endpoint);
    }

    /// <summary>Returns the status without the incarnation. It needs no role, and works with etcd too.</summary>
    public Task<MemberStatus> ReachAsync(CancellationToken cancellationToken) =>
        StatusAsync(channel, cancellationToken);

    /// <summary>Queries the incarnation every time, since another cluster may have taken over the address.</summary>
    public async Task<MemberStatus> StatusAsync(CancellationToken cancellationToken)
    {
        var status = await StatusAsync(channel, cancellationToken);
        var cluster = await CallAsync(
            call => new Backup.BackupClient(channel).ClusterAsync(new(), call),
            cancellationToken
        );
        return cluster.Incarnation == 0 ? status : status with { Incarnation = BackupName.Number(cluster.Incarnation) };
    }

    /// <summary>Of all members that answer in time, without incarnations; each is asked at the first of its client
    /// URLs.</summary>
    public async Task<IReadOnlyList<MemberStatus>> AllAsync(CancellationToken cancellationToken)
    {
        var list = await CallAsync(
            call => new Cluster.ClusterClient(channel).MemberListAsync(new(), call),
            cancellationToken
        );
        var answers = await Task.WhenAll(
            list.Members.Where(member => member.ClientURLs.Count > 0)
                .Select(member => TryStatusAsync(new(member.ClientURLs[0]), cancellationToken))
        );
        return [.. answers.OfType<MemberStatus>()];
    }

    /// <param name="after">The rows up to it are left out.</param>
    /// <param name="whole">They are not, and it is only asked whether the member's history has it.</param>
    /// <param name="rateLimit">Bytes a second that the member reads at most before it answers; 0 for no limit.</param>
    /// <returns>Null when the member cannot go on from there: compaction has passed it, or its history ends
    /// before.</returns>
    public async Task<MemberCopy?> CopyAsync(
        long after,
        bool whole,
        bool withHash,
        long rateLimit,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await AskAsync(
                async (_, headers) =>
                {
                    var call = new Backup.BackupClient(channel).Copy(
                        new()
                        {
                            AfterRevision = after,
                            Whole = whole,
                            WithHash = withHash,
                            BytesPerSecond = rateLimit,
                        },
                        headers,
                        cancellationToken: cancellationToken
                    );
                    try
                    {
                        if (
                            await call.ResponseStream.MoveNext(cancellationToken)
                            && call.ResponseStream.Current.Head is { } head
                        )
                            return new MemberCopy(head, call);
                        throw new BackupException(
                            BackupFailure.Member,
                            $"{options.Endpoint}: the member answered without saying what the copy is of"
                        );
                    }
                    catch
                    {
                        call.Dispose();
                        throw;
                    }
                },
                cancellationToken
            );
        }
        catch (BackupException e) when (e.InnerException is RpcException { StatusCode: StatusCode.OutOfRange })
        {
            return null;
        }
    }

    public void Dispose() => channel.Dispose();

    internal static async Task<T> AskAsync<T>(Func<Task<T>> question)
    {
        try
        {
            return await question();
        }
        catch (RpcException e)
        {
            var hint = e.StatusCode == StatusCode.Unimplemented ? "; the agent needs a store, not etcd" : "";
            throw new BackupException(
                BackupFailure.Member,
                $"the member answered: {e.Status.Detail} ({e.StatusCode}){hint}",
                e
            );
        }
    }

    static DateTime Deadline => DateTime.UtcNow + RequestTimeout;

    async Task<MemberStatus?> TryStatusAsync(Uri endpoint, CancellationToken cancellationToken)
    {
        try
        {
            using var other = Open(endpoint);
            return await StatusAsync(other, cancellationToken);
        }
        catch (BackupException)
        {
            return null;
        }
    }

    async Task<MemberStatus> StatusAsync(GrpcChannel at, CancellationToken cancellationToken)
    {
        var status = await CallAsync(
            call => new Maintenance.MaintenanceClient(at).StatusAsync(new(), call),
            cancellationToken
        );
        return new(
            BackupName.Number(status.Header.ClusterId),
            status.Header.MemberId,
            status.Header.Revision,
            status.RaftAppliedIndex,
            status.Leader != 0,
            status.Leader == status.Header.MemberId,
            status.IsLearner
        );
    }

    Task<T> CallAsync<T>(Func<CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken) =>
        AskAsync((_, headers) => call(new(headers, Deadline, cancellationToken)).ResponseAsync, cancellationToken);

    /// <summary>Runs any call, also against etcd. Authenticates if needed, and renews an expired token once.</summary>
    public async Task<T> AskAsync<T>(Func<GrpcChannel, Metadata, Task<T>> call, CancellationToken cancellationToken)
    {
        for (var again = false; ; again = true)
        {
            try
            {
                return await AskAsync(async () => await call(channel, await HeadersAsync(cancellationToken)));
            }
            // Nobody has answered: the failure is this side's, and not what a member said.
            catch (BackupException e)
                when (e.InnerException
                        is RpcException { StatusCode: StatusCode.Unavailable, Status.DebugException: { } cause }
                )
            {
                throw Unreachable(cause.GetBaseException(), e.InnerException);
            }
            catch (BackupException e)
                when (!again
                    && options.User is not null
                    && e.InnerException
                        is RpcException { StatusCode: StatusCode.Unauthenticated or StatusCode.InvalidArgument }
                )
            {
                token = null;
            }
        }
    }

    BackupException Unreachable(Exception cause, Exception inner) =>
        new(
            BackupFailure.Member,
            cause is BackupException untrusted
                ? $"{options.Endpoint}: {untrusted.Message}"
                : $"no member answers at {options.Endpoint} ({cause.Message}); start it, or give its client URL"
                    + " with --endpoint",
            inner
        );

    async Task<Metadata> HeadersAsync(CancellationToken cancellationToken)
    {
        if (options.User is not { } user)
            return [];
        try
        {
            token ??= (
                await new Auth.AuthClient(channel).AuthenticateAsync(
                    new()
                    {
                        Name = user,
                        Password = options.PasswordFile is { } file
                            ? CertificateFiles.Read(file, File.ReadAllText).Trim()
                            : options.Password ?? "",
                    },
                    deadline: Deadline,
                    cancellationToken: cancellationToken
                )
            ).Token;
            return new() { { "token", token } };
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.FailedPrecondition)
        {
            // Authentication is not on yet, or not any more.
            return [];
        }
    }

    GrpcChannel Open(Uri endpoint)
    {
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = TimeSpan.FromSeconds(3),
            KeepAlivePingDelay = TimeSpan.FromSeconds(10),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(10),
            // Docker gives its containers HTTP_PROXY. .NET would ask that one for a member at 127.0.0.1, too, and a
            // proxy does not pass on what is gRPC in clear.
            UseProxy = false,
            SslOptions = new ServerConnector(endpoint, options.CaFile, "give its authority with --cacert").SslOptions(
                options.InsecureSkipVerify
            ),
        };
        if (options is { CertFile: { } cert, KeyFile: { } key })
            handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) =>
                CertificateFiles.ReadCertificate(cert, key);
        return GrpcChannel.ForAddress(
            endpoint,
            new()
            {
                HttpHandler = handler,
                DisposeHttpClient = true,
                MaxReceiveMessageSize = null,
            }
        );
    }
}
