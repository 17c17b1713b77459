using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Rpc.Gateway;
using Store.Rpc.Json;

namespace Store.Cli.LocalConsole;

/// <summary>Reads one request from the browser and writes its responses, in the format of the JSON gateway.</summary>
sealed class JsonExchange(HttpContext http)
{
    const int MaxElements = 100_000;

    public HttpContext Http => http;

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

    public Task RespondAsync(IMessage response) => WriteLineAsync(json => MessageWriter.Write(json, response));

    /// <summary>Sends one message of a stream.</summary>
    public Task SendAsync(IMessage response) => WriteLineAsync("result", json => MessageWriter.Write(json, response));

    public Task FailAsync(Status status)
    {
        if (http.Response.HasStarted)
            return WriteLineAsync("error", json => GatewayStatus.WriteStreamError(json, status));
        http.Response.StatusCode = GatewayStatus.HttpCode(status.StatusCode);
        return WriteLineAsync(json => GatewayStatus.Write(json, status));
    }

    Task WriteLineAsync(string property, Action<Utf8JsonWriter> write) =>
        WriteLineAsync(json =>
        {
            json.WriteStartObject();
            json.WritePropertyName(property);
            write(json);
            json.WriteEndObject();
        });

    /// <summary>Writes a line. It is discarded if the browser has disconnected.</summary>
    async Task WriteLineAsync(Action<Utf8JsonWriter> write)
    {
        if (!http.Response.HasStarted)
            http.Response.ContentType = "application/json";
        await using (var json = new Utf8JsonWriter(http.Response.BodyWriter, MessageWriter.Options))
            write(json);
        await http.Response.BodyWriter.WriteAsync("\n"u8.ToArray());
    }
}
