using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Rpc.Json;
using Store.WebConsole;

namespace Store.Cli.LocalConsole;

/// <summary>Reads one request from the browser and writes its responses, in the format of the JSON gateway.</summary>
sealed class JsonExchange(HttpContext http)
{
    const int MaxElements = 100_000;

    public async Task<T> ReadAsync<T>()
        where T : IMessage, new() => (T)await ReadAsync(new T().Descriptor);

    /// <exception cref="RpcException">The body is not a message of this type.</exception>
    public async Task<IMessage> ReadAsync(MessageDescriptor type)
    {
        try
        {
            using var json = await JsonDocument.ParseAsync(http.Request.Body, default, http.RequestAborted);
            return MessageReader.Read(type, json.RootElement, MaxElements);
        }
        catch (Exception exception) when (exception is JsonException or FormatException)
        {
            throw new RpcException(new(StatusCode.InvalidArgument, exception.Message));
        }
    }

    public Task RespondAsync(IMessage response) =>
        ConsoleResponse.WriteLineAsync(http.Response, json => MessageWriter.Write(json, response));

    /// <summary>Sends one message of a stream.</summary>
    public Task SendAsync(IMessage response) =>
        ConsoleResponse.WriteLineAsync(http.Response, "result", json => MessageWriter.Write(json, response));
}
