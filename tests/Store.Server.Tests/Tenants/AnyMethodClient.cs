using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Xunit;

namespace Store.Server.Tests;

/// <summary>The responses of one call, and the error with which it ended.</summary>
/// <param name="Route">The gRPC path or the gateway route.</param>
sealed record CallOutcome(string Route, IMessage Request, List<IMessage> Responses)
{
    public StatusCode Code { get; set; }

    public string Error { get; set; } = "";
}

/// <summary>Calls any row of the method table as one user, over gRPC and through each of its gateway routes.</summary>
sealed class AnyMethodClient(UserClient user, string url) : IDisposable
{
    static readonly Marshaller<byte[]> Bytes = Marshallers.Create<byte[]>(bytes => bytes, bytes => bytes);
    static readonly JsonParser Parser = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    public HttpClient Http { get; } =
        new() { BaseAddress = new(url), DefaultRequestHeaders = { { "Authorization", user.Token } } };

    /// <exception cref="TimeoutException">A call did not end.</exception>
    public async Task<List<CallOutcome>> CallAsync(RpcMethod method, IMessage request)
    {
        List<CallOutcome> outcomes = [];
        foreach (var route in method.Routes.Select(route => "/v3/" + route).Prepend(method.Path))
        {
            var outcome = new CallOutcome(route, request, []);
            var call = route == method.Path ? CallGrpcAsync(method, outcome) : CallGatewayAsync(method, outcome);
            if (await Task.WhenAny(call, Task.Delay(TimeSpan.FromMinutes(1), Token)) != call)
                throw new TimeoutException($"{route} did not respond to {request}");
            await call;
            outcomes.Add(outcome);
        }
        return outcomes;
    }

    public void Dispose() => Http.Dispose();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Adds a progress request to a watch, whose response follows all earlier events.</summary>
    static IMessage[] MessagesOf(IMessage request) =>
        request is WatchRequest ? [request, new WatchRequest { ProgressRequest = new() }] : [request];

    /// <summary>Adds a response, and returns whether more are expected. Some streams never end.</summary>
    static bool Add(CallOutcome outcome, IMessage response)
    {
        outcome.Responses.Add(response);
        return response is WatchResponse watch
            ? !watch.Canceled && watch.WatchId >= 0
            : response is not (Protocol.V3electionpb.LeaderResponse or Protocol.GrpcHealth.HealthCheckResponse);
    }

    async Task CallGrpcAsync(RpcMethod method, CallOutcome outcome)
    {
        var (service, name) = (method.Descriptor.Service.FullName, method.Descriptor.Name);
        using var call = user.Invoker.AsyncDuplexStreamingCall(
            new Method<byte[], byte[]>(MethodType.DuplexStreaming, service, name, Bytes, Bytes),
            null,
            new(cancellationToken: Token)
        );
        await SendAsync(call.RequestStream, outcome.Request);
        try
        {
            await foreach (var response in call.ResponseStream.ReadAllAsync(Token))
                if (!Add(outcome, method.Descriptor.OutputType.Parser.ParseFrom(response)))
                    return;
        }
        catch (RpcException rejected)
        {
            (outcome.Code, outcome.Error) = (rejected.StatusCode, rejected.Status.Detail);
        }
    }

    static async Task SendAsync(IClientStreamWriter<byte[]> stream, IMessage request)
    {
        try
        {
            foreach (var message in MessagesOf(request))
                await stream.WriteAsync(message.ToByteArray(), Token);
            await stream.CompleteAsync();
        }
        catch (Exception failure) when (failure is RpcException or InvalidOperationException)
        {
            // The call was rejected before its request was sent, and the response has the reason.
        }
    }

    async Task CallGatewayAsync(RpcMethod method, CallOutcome outcome)
    {
        var body = string.Join('\n', MessagesOf(outcome.Request).Select(each => JsonFormatter.Default.Format(each)));
        using var request = new HttpRequestMessage(HttpMethod.Post, outcome.Route)
        {
            Content = new StringContent(body, Encoding.UTF8, "application/json"),
        };
        using var response = await Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, Token);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(Token));
        while (await lines.ReadLineAsync(Token) is { } line && JsonNode.Parse(line) is { } json)
        {
            if ((json["error"] as JsonObject ?? json)["code"] is { } code)
                (outcome.Code, outcome.Error) = ((StatusCode)(int)code, line);
            else if (!Add(outcome, Parser.Parse((json["result"] ?? json).ToJsonString(), method.Descriptor.OutputType)))
                return;
        }
    }
}
