using System.Runtime.CompilerServices;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;

namespace Store.Client;

/// <summary>
/// The gRPC client for one member of a StoreCluster or of etcd. It connects, authenticates and renews an expired token.
/// Failures are thrown as <see cref="ClientException"/>.
/// </summary>
public sealed class MemberClient : IDisposable
{
    const string TokenHeader = "token";

    static readonly TimeSpan DefaultRequestTimeout = TimeSpan.FromSeconds(5);

    readonly Func<MemberOptions, HttpMessageHandler> createHandler;
    readonly GrpcChannel channel;
    readonly Lazy<HttpClient> http;
    string? token;
    volatile bool hasConnected;

    /// <param name="createHandler">Replaces the network, for a simulation.</param>
    /// <exception cref="ClientException">The CA bundle cannot be read.</exception>
    public MemberClient(MemberOptions options, Func<MemberOptions, HttpMessageHandler>? createHandler = null)
    {
        Options = options;
        this.createHandler = createHandler ?? MemberTransport.CreateHandler;
        if (options.CAFile is { } file)
            _ = CredentialFiles.ReadCAs(file);
        channel = OpenChannel(options);
        http = new(() => new HttpClient(this.createHandler(options)));
    }

    public MemberOptions Options { get; }

    /// <summary>The number of tokens from the member, which issues them only with authentication enabled.</summary>
    public int Logins { get; private set; }

    /// <summary>Returns the member's status. This call requires no role and also works with etcd.</summary>
    public Task<StatusResponse> StatusAsync(CancellationToken cancellationToken) =>
        CallAsync((to, call) => new Maintenance.MaintenanceClient(to).StatusAsync(new(), call), cancellationToken);

    /// <summary>Sends a short unary request that a healthy member responds to at once.</summary>
    public Task<T> CallAsync<T>(
        Func<GrpcChannel, CallOptions, AsyncUnaryCall<T>> call,
        CancellationToken cancellationToken
    ) => CallAsync(call, DefaultRequestTimeout, cancellationToken);

    /// <summary>Sends a short unary request.</summary>
    /// <param name="timeout">See <see cref="Deadline"/>.</param>
    public Task<T> CallAsync<T>(
        Func<GrpcChannel, CallOptions, AsyncUnaryCall<T>> call,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        InvokeAsync(
            (to, headers) => call(to, new CallOptions(headers, Deadline(timeout), cancellationToken)).ResponseAsync,
            cancellationToken
        );

    /// <summary>
    /// Runs an arbitrary call without a deadline. Authenticates if necessary, and renews an expired token once.
    /// </summary>
    public async Task<T> InvokeAsync<T>(Func<GrpcChannel, Metadata, Task<T>> call, CancellationToken cancellationToken)
    {
        for (var isRetry = false; ; isRetry = true)
        {
            try
            {
                var result = await call(channel, await HeadersAsync(cancellationToken));
                hasConnected = true;
                return result;
            }
            // The connection failed, so the gRPC status came from the client library and not from a member.
            catch (RpcException e) when (e.Status is { StatusCode: StatusCode.Unavailable, DebugException: { } cause })
            {
                throw Unreachable(cause.GetBaseException(), e);
            }
            catch (RpcException e)
            {
                var mayHaveExpired = e.StatusCode is StatusCode.Unauthenticated or StatusCode.InvalidArgument;
                if (isRetry || Options.User is null || !mayHaveExpired)
                    throw ClientException.From(e);
                token = null;
            }
        }
    }

    /// <summary>
    /// Starts a stream. The first response is awaited inside <c>InvokeAsync</c>, so that the call is retried if the
    /// token has expired. A later failure is thrown as <see cref="RpcException"/>.
    /// </summary>
    public async IAsyncEnumerable<T> StreamAsync<T>(
        Func<GrpcChannel, Metadata, AsyncServerStreamingCall<T>> start,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var (call, hasAny) = await InvokeAsync(
            async (to, headers) =>
            {
                var started = start(to, headers);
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

    /// <summary>
    /// Returns an invoker for a caller that shares one token between the members of a cluster. It does not renew the
    /// token or set deadlines, and its failures are thrown as <see cref="RpcException"/>.
    /// </summary>
    /// <param name="sharedToken">The token, or <c>null</c> for unauthenticated calls.</param>
    public CallInvoker WithToken(string? sharedToken) =>
        channel.Intercept(headers => sharedToken is null ? headers : [.. headers, new(TokenHeader, sharedToken)]);

    /// <summary>Sends an HTTP GET request with this client's TLS settings.</summary>
    /// <exception cref="HttpRequestException">The member cannot be reached.</exception>
    public async Task<HttpResponseMessage> GetAsync(string path, string? authToken, CancellationToken cancellationToken)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(HttpUrlOf(Options.Endpoint), path));
        if (authToken is not null)
            request.Headers.TryAddWithoutValidation("Authorization", authToken);
        return await http.Value.SendAsync(request, cancellationToken);
    }

    /// <summary>
    /// Returns the deadline for a short request. The first request also establishes the connection, so its deadline
    /// must not cut short a dial timeout that the user has chosen.
    /// </summary>
    /// <param name="timeout">The limit that applies unless <see cref="MemberOptions.CommandTimeout"/> is set.</param>
    public DateTime Deadline(TimeSpan timeout)
    {
        var dial = hasConnected ? TimeSpan.Zero : Options.DialTimeout.GetValueOrDefault();
        return DateTime.UtcNow + dial + (Options.CommandTimeout ?? timeout);
    }

    /// <summary>Opens a channel to another member with this client's settings. The caller must dispose it.</summary>
    public GrpcChannel OpenChannel(Uri endpoint) => OpenChannel(Options with { Endpoint = endpoint, Address = null });

    public void Dispose()
    {
        channel.Dispose();
        if (http.IsValueCreated)
            http.Value.Dispose();
    }

    /// <remarks>
    /// The handler opens the connections, so gRPC adds no reconnect backoff. Its default grows to two minutes, for
    /// which two primaries would outlast a partition.
    /// </remarks>
    GrpcChannel OpenChannel(MemberOptions member) =>
        GrpcChannel.ForAddress(
            HttpUrlOf(member.Endpoint),
            new GrpcChannelOptions
            {
                HttpHandler = createHandler(member),
                DisposeHttpClient = true,
                MaxSendMessageSize = member.MaxRequestBytes,
                MaxReceiveMessageSize = member.MaxResponseBytes,
            }
        );

    ClientException Unreachable(Exception cause, RpcException failure) =>
        new(
            cause is ClientException untrusted
                ? $"{Options.Endpoint}: {untrusted.Message}"
                : $"cannot connect to a member at {Options.Endpoint} ({cause.Message}); start the member or specify its"
                    + " client URL with --endpoints",
            failure
        );

    async Task<Metadata> HeadersAsync(CancellationToken cancellationToken)
    {
        if (Options.User is not { } user)
            return [];
        try
        {
            var current = token ??= await AuthenticateAsync(user, cancellationToken);
            return new Metadata { { TokenHeader, current } };
        }
        catch (RpcException e) when (e.StatusCode == StatusCode.InvalidArgument)
        {
            throw new ClientException(ClientException.From(e).Message, e) { IsLoginRejected = true };
        }
        // A learner serves no logins. The other failed preconditions, such as a suspended tenant, are errors.
        catch (RpcException e)
            when (e.Status.Detail
                    is "etcdserver: authentication is not enabled"
                        or "etcdserver: rpc not supported for learner"
            )
        {
            return [];
        }
    }

    async Task<string> AuthenticateAsync(string user, CancellationToken cancellationToken)
    {
        var response = await new Auth.AuthClient(channel).AuthenticateAsync(
            new AuthenticateRequest { Name = user, Password = Options.ReadPassword() ?? "" },
            deadline: Deadline(DefaultRequestTimeout),
            cancellationToken: cancellationToken
        );
        Logins++;
        return response.Token;
    }

    static Uri HttpUrlOf(Uri endpoint) => MemberOptions.IsUnixSocket(endpoint) ? new("http://localhost") : endpoint;
}
