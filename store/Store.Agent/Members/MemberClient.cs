using System.Runtime.CompilerServices;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Agent.Format;
using Store.Agent.Targets;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;

namespace Store.Agent.Members;

/// <summary>A snapshot that is being streamed from a member, consisting of a header followed by the content.</summary>
public sealed class SnapshotStream(CopyHeader header, AsyncServerStreamingCall<CopyResponse> call) : IDisposable
{
    public CopyHeader Header { get; } = header;

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        while (await MemberClient.InvokeAsync(() => call.ResponseStream.MoveNext(cancellationToken)))
            yield return call.ResponseStream.Current.Blob.Memory;
    }

    public void Dispose() => call.Dispose();
}

/// <summary>The agent's gRPC client for members. Failures are thrown as <see cref="BackupException"/>.</summary>
public sealed class MemberClient : IDisposable
{
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(5);

    readonly MemberOptions options;
    readonly GrpcChannel channel;
    readonly HttpClient http;
    string? token;

    public MemberClient(MemberOptions options)
    {
        this.options = options;
        if (options.CAFile is { } file)
            _ = CertificateFiles.ReadCACertificates(file);
        channel = Open(options.Endpoint);
        http = new(CreateHandler(options.Endpoint));
    }

    public MemberOptions Options => options;

    /// <summary>
    /// Returns the member's status without the incarnation. This call requires no role and also works with etcd.
    /// </summary>
    public Task<MemberStatus> ProbeAsync(CancellationToken cancellationToken) =>
        StatusAsync(channel, cancellationToken);

    /// <summary>
    /// Returns the member's status. The incarnation is queried every time, because another cluster may have taken over
    /// the address.
    /// </summary>
    public async Task<MemberStatus> StatusAsync(CancellationToken cancellationToken)
    {
        var status = await StatusAsync(channel, cancellationToken);
        var cluster = await CallAsync(
            call => new Backup.BackupClient(channel).ClusterAsync(new(), call),
            cancellationToken
        );
        return cluster.Incarnation == 0
            ? status
            : status with
            {
                Incarnation = BackupName.FormatId(cluster.Incarnation),
            };
    }

    /// <summary>
    /// Returns the status, without the incarnation, of every member that responds in time. Each member is queried at
    /// its first client URL.
    /// </summary>
    public async Task<IReadOnlyList<MemberStatus>> AllStatusesAsync(CancellationToken cancellationToken)
    {
        var list = await CallAsync(
            call => new Cluster.ClusterClient(channel).MemberListAsync(new(), call),
            cancellationToken
        );
        var responses = await Task.WhenAll(
            list.Members.Where(member => member.ClientURLs.Count > 0)
                .Select(member => TryStatusAsync(new(member.ClientURLs[0]), cancellationToken))
        );
        return [.. responses.OfType<MemberStatus>()];
    }

    /// <summary>Starts streaming a snapshot from the member.</summary>
    /// <param name="after">The last revision to omit. The snapshot contains only later rows.</param>
    /// <param name="full">
    /// Whether to include all rows. In that case, the member uses the <paramref name="after"/> argument only to report
    /// whether its history contains that revision.
    /// </param>
    /// <param name="rateLimit">
    /// The rate limit in bytes per second for the scan that the member performs before it responds, or 0 for no limit.
    /// </param>
    /// <returns>
    /// The stream, or <c>null</c> if the revision in <paramref name="after"/> has been compacted or is later than the
    /// member's current revision.
    /// </returns>
    public async Task<SnapshotStream?> CopyAsync(
        long after,
        bool full,
        bool withHash,
        long rateLimit,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await InvokeAsync(
                async (_, headers) =>
                {
                    var call = new Backup.BackupClient(channel).Copy(
                        new()
                        {
                            AfterRevision = after,
                            Full = full,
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
                            && call.ResponseStream.Current.Header is { } header
                        )
                            return new SnapshotStream(header, call);
                        throw new BackupException(
                            BackupFailure.Member,
                            $"{options.Endpoint}: the member's response has no snapshot header"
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

    public void Dispose()
    {
        channel.Dispose();
        http.Dispose();
    }

    internal static async Task<T> InvokeAsync<T>(Func<Task<T>> action)
    {
        try
        {
            return await action();
        }
        catch (RpcException e)
        {
            var hint =
                e.StatusCode == StatusCode.Unimplemented
                    ? "; the agent requires a StoreCluster member and does not work with etcd"
                    : "";
            throw new BackupException(
                BackupFailure.Member,
                $"the member returned an error: {e.Status.Detail} ({e.StatusCode}){hint}",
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
            BackupName.FormatId(status.Header.ClusterId),
            status.Header.MemberId,
            status.Header.Revision,
            status.RaftAppliedIndex,
            status.Leader != 0,
            status.Leader == status.Header.MemberId,
            status.IsLearner
        );
    }

    Task<T> CallAsync<T>(Func<CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken) =>
        InvokeAsync((_, headers) => call(new(headers, Deadline, cancellationToken)).ResponseAsync, cancellationToken);

    /// <summary>
    /// Runs an arbitrary call against a member or etcd. Authenticates if necessary, and renews an expired token once.
    /// </summary>
    public async Task<T> InvokeAsync<T>(Func<GrpcChannel, Metadata, Task<T>> call, CancellationToken cancellationToken)
    {
        for (var isRetry = false; ; isRetry = true)
        {
            try
            {
                return await InvokeAsync(async () => await call(channel, await HeadersAsync(cancellationToken)));
            }
            // The connection failed, so the gRPC status came from the client library and not from a member.
            catch (BackupException e)
                when (e.InnerException
                        is RpcException { StatusCode: StatusCode.Unavailable, Status.DebugException: { } cause }
                )
            {
                throw Unreachable(cause.GetBaseException(), e.InnerException);
            }
            catch (BackupException e)
                when (!isRetry
                    && options.User is not null
                    && e.InnerException
                        is RpcException { StatusCode: StatusCode.Unauthenticated or StatusCode.InvalidArgument }
                )
            {
                token = null;
            }
        }
    }

    /// <summary>
    /// Starts a stream. The first response is awaited inside <c>InvokeAsync</c>, so that the call is retried if the
    /// token has expired.
    /// </summary>
    public async IAsyncEnumerable<T> StreamAsync<T>(
        Func<GrpcChannel, Metadata, AsyncServerStreamingCall<T>> start,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var (call, hasAny) = await InvokeAsync(
            async (_, headers) =>
            {
                var started = start(channel, headers);
                try
                {
                    return (started, await started.ResponseStream.MoveNext(cancellationToken));
                }
                catch
                {
                    started.Dispose();
                    throw;
                }
            },
            cancellationToken
        );
        using (call)
        {
            for (; hasAny; hasAny = await call.ResponseStream.MoveNext(cancellationToken))
                yield return call.ResponseStream.Current;
        }
    }

    /// <summary>Sends an HTTP GET request with this client's TLS settings.</summary>
    /// <exception cref="HttpRequestException">The member cannot be reached.</exception>
    public async Task<HttpResponseMessage> GetAsync(string path, string? authToken, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(options.Endpoint, path));
        if (authToken is not null)
            request.Headers.TryAddWithoutValidation("Authorization", authToken);
        return await http.SendAsync(request, cancellationToken);
    }

    BackupException Unreachable(Exception cause, Exception inner) =>
        new(
            BackupFailure.Member,
            cause is BackupException untrusted
                ? $"{options.Endpoint}: {untrusted.Message}"
                : $"cannot connect to a member at {options.Endpoint} ({cause.Message}); start the member or specify its"
                    + $" client URL with --endpoint",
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
            // Authentication is not enabled.
            return [];
        }
    }

    GrpcChannel Open(Uri endpoint) =>
        GrpcChannel.ForAddress(
            endpoint,
            new()
            {
                HttpHandler = CreateHandler(endpoint),
                DisposeHttpClient = true,
                MaxReceiveMessageSize = null,
            }
        );

    SocketsHttpHandler CreateHandler(Uri endpoint)
    {
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = TimeSpan.FromSeconds(3),
            KeepAlivePingDelay = TimeSpan.FromSeconds(10),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(10),
            // Docker sets HTTP_PROXY in containers. .NET would use the proxy even for a member at 127.0.0.1, and
            // proxies do not forward plaintext gRPC.
            UseProxy = false,
            SslOptions = new ServerConnector(endpoint, options.CAFile, "specify its CA with --cacert").SslOptions(
                options.InsecureSkipVerify
            ),
        };
        if (options is { CertFile: { } cert, KeyFile: { } key })
            handler.SslOptions.LocalCertificateSelectionCallback = (_, _, _, _, _) =>
                CertificateFiles.ReadCertificate(cert, key);
        return handler;
    }
}
