using System.Text.Json;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.AspNetCore.Http;
using Store.Cli.Suggestions;
using Store.Client;
using Store.Client.Times;
using Store.Protocol.History;
using Store.Protocol.LocalConsole;
using Store.Rpc.Http;
using Store.Rpc.Json;
using Store.WebConsole;

namespace Store.Cli.LocalConsole;

/// <summary>
/// Parses times, builds commands and selects deletions for the console, with the code of the command line. The results
/// depend only on the request, so they need no authentication.
/// </summary>
/// <remarks>
/// The path is /console/syntax-HEX.json, where HEX is a <see cref="SyntaxRequest"/> as JSON. Every version of the
/// kubectl plugin forwards such a path like that of a page, so the program that served the page also responds.
/// </remarks>
public static class SyntaxRoute
{
    const string Prefix = "/console/syntax-",
        Suffix = ".json";

    const int MaxElements = 1_000;

    public static HttpRoute Route { get; } = new(Prefix, Endpoints.Web, ServeAsync) { IsPrefix = true };

    /// <exception cref="FormatException">The request is invalid.</exception>
    public static SyntaxResponse Evaluate(SyntaxRequest request, DateTimeOffset now) =>
        request.RequestCase switch
        {
            SyntaxRequest.RequestOneofCase.PointInTime => Describe(
                PointInTimeSyntax.Parse(request.PointInTime.Text, now, ZoneOf(request.PointInTime), out _)
            ),
            SyntaxRequest.RequestOneofCase.Restore => new()
            {
                Command = CommandsOf(request).Restore(Select(request.Restore)),
            },
            SyntaxRequest.RequestOneofCase.StandbyStatus => new()
            {
                Command = CommandsOf(request).Cluster("standby", "status"),
            },
            SyntaxRequest.RequestOneofCase.KeyDeletion => new()
            {
                DeletedKeys = DeletionScope.Select(request.KeyDeletion),
            },
            _ => throw new FormatException("the request is empty"),
        };

    static async Task ServeAsync(HttpContext http)
    {
        ConsoleResponse.SetHeaders(http.Response);
        try
        {
            var hex = http.Request.Path.Value![Prefix.Length..].Replace(Suffix, "", StringComparison.Ordinal);
            using var json = JsonDocument.Parse(Convert.FromHexString(hex));
            var request = (SyntaxRequest)MessageReader.Read(SyntaxRequest.Descriptor, json.RootElement, MaxElements);
            await new JsonExchange(http).RespondAsync(Evaluate(request, DateTimeOffset.UtcNow));
        }
        catch (Exception exception) when (exception is JsonException or FormatException)
        {
            await ConsoleResponse.FailAsync(http.Response, new(StatusCode.InvalidArgument, exception.Message));
        }
    }

    static SyntaxResponse Describe(PointInTime point) => new() { PointInTime = point };

    static SuggestedCommands CommandsOf(SyntaxRequest request) => SuggestedCommands.For(request.Target ?? new());

    /// <summary>The browser lists its offsets, because a member's image may lack the time zone database.</summary>
    static LocalZone ZoneOf(PointInTimeText request) =>
        new(
            instant =>
                request.Offsets.LastOrDefault(offset => offset.FromMs <= instant.ToUnixTimeMilliseconds())
                    is { Minutes: > -24 * 60 and < 24 * 60 and var minutes }
                    ? new ZoneOffset(TimeSpan.FromMinutes(minutes))
                    : null,
            "the browser's time zone is unknown for that date"
        );

    static UndoSelection Select(ObjectScope scope)
    {
        if (scope.Group is { } group)
            return UndoSelection.Undoing(group, KeySelection.OfPrefix(ByteString.Empty))
                ?? throw new FormatException("no command selects exactly these deletions");
        return new(scope.Key.IsEmpty ? KeySelection.OfPrefix(scope.Prefix) : KeySelection.Of(scope.Key))
        {
            Namespace = scope.Namespace,
            At = scope.Revision,
            OnlyDeleted = scope.OnlyDeleted,
        };
    }
}
