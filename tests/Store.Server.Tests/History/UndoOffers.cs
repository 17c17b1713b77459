using System.Net;
using Google.Protobuf;
using Store.Cli.LocalConsole;
using Store.Protocol.History;
using Xunit;
using static Store.Server.Tests.StoredObjects;

namespace Store.Server.Tests;

/// <summary>Compares the offers of the console and the commands with a history, and applies some of them.</summary>
sealed class UndoOffers(RandomHistory history, MemberProcess member, ConsoleProcess console)
{
    const string Suggestion = "  To undo: store ";

    /// <summary>Runs a command in this process, and returns its output.</summary>
    public static async Task<string> RunAsync(MemberProcess member, params string[] arguments)
    {
        await using var output = new StringWriter();
        var code = await PastedCommands
            .Parse([.. arguments, $"--endpoints={member.ClientUrl}"])
            .InvokeAsync(
                new()
                {
                    Output = output,
                    Error = TextWriter.Null,
                    EnableDefaultExceptionHandler = false,
                    ProcessTerminationTimeout = null,
                },
                TestContext.Current.CancellationToken
            );
        Assert.Equal(0, code);
        return output.ToString();
    }

    /// <summary>Returns the number of keys whose previous version is offered.</summary>
    public async Task<int> CheckEditsAsync()
    {
        var offered = 0;
        foreach (var key in history.Keys)
        {
            var request = new ChangesRequest
            {
                Key = Bytes(key),
                LastEdit = true,
                Yaml = true,
            };
            var edit = (await CallAsync<ChangesResponse>("changes", request)).Changes.SingleOrDefault();
            var revision = history.LastEditOf(key);
            var (previous, current) = (
                history.At(revision - 1).GetValueOrDefault(key),
                history.Current.GetValueOrDefault(key)
            );
            if (previous is null)
                continue;
            var isLeased = previous.IsLeased || current is { IsLeased: true };
            if (edit is not { UndoObstacle: "", Kind: not ChangeKind.Created })
            {
                Assert.True(
                    isLeased || revision <= history.LostRevision,
                    $"the edit of {key} in {revision} is not offered"
                );
                continue;
            }
            Assert.Equal((key, revision, false), (key, edit.Position.Revision, isLeased));
            var restore = new RestoreRequest
            {
                Key = edit.Key,
                To = new() { Revision = revision - 1 },
                Raw = true,
            };
            await CheckAsync(["restore", key, "--previous", "--raw"], restore, [key]);
            offered++;
        }
        return offered;
    }

    /// <summary>Returns the number of deletions whose undo is offered.</summary>
    public async Task<int> CheckDeletionsAsync()
    {
        var searched = new ActivityRequest
        {
            Key = Bytes(history.Plain),
            RangeEnd = EndOf(history.Plain),
            DeletionsOnly = true,
        };
        var groups = (await CallAsync<ActivityResponse>("activity", searched))
            .Groups.Where(group => group.Restorable > 0)
            .ToList();
        var summary = await RunAsync(member, "history", history.Plain, "--summary", "--deleted");
        var commands = summary
            .Split('\n')
            .Where(line => line.StartsWith(Suggestion, StringComparison.Ordinal))
            .Select(line => line[Suggestion.Length..].Split(" --endpoints")[0].Split(' '))
            .ToList();
        Assert.Equal(groups.Count, commands.Count);
        foreach (var (group, command) in groups.Zip(commands))
        {
            var scope = DeletionScope.Select(
                new()
                {
                    Group = group,
                    Key = searched.Key,
                    RangeEnd = searched.RangeEnd,
                }
            );
            Assert.Equal(group.RestoreRevision, scope.AtRevision);
            var (old, atEnd) = (history.At(group.RestoreRevision), history.At(group.LastRevision));
            var missing = group
                .Members.Select(each => each.Key.ToStringUtf8())
                .Where(key =>
                    old.GetValueOrDefault(key) is { IsLeased: false }
                    && !atEnd.ContainsKey(key)
                    && !history.Current.ContainsKey(key)
                )
                .ToList();
            var restore = new RestoreRequest
            {
                Key = scope.Key,
                RangeEnd = scope.RangeEnd,
                To = new() { Revision = scope.AtRevision },
                OnlyDeleted = true,
            };
            await CheckAsync(command, restore, missing, await DeletedKeysAsync(scope));
        }
        return groups.Count;
    }

    /// <summary>Selects the keys of a deletion as the page does.</summary>
    async Task<HashSet<ByteString>> DeletedKeysAsync(Protocol.LocalConsole.DeletedKeys scope)
    {
        var request = new DifferenceRequest
        {
            Key = scope.Key,
            RangeEnd = scope.RangeEnd,
            From = new() { Revision = scope.AtRevision },
            To = scope.UntilRevision > 0 ? new() { Revision = scope.UntilRevision } : null,
        };
        return
        [
            .. from change in (await CallAsync<DifferenceResponse>("difference", request)).Changes
            where
                change.Kind == ChangeKind.Deleted
                && !(scope.Shallow && change.Key.Span[scope.PrefixLength..].Contains((byte)'/'))
            select change.Key,
        ];
    }

    /// <summary>Requires the same plan from both clients, and perhaps applies it with one of them.</summary>
    /// <param name="selected">The rows of the console's plan, or <c>null</c> for all.</param>
    async Task CheckAsync(
        string[] command,
        RestoreRequest request,
        List<string> keys,
        HashSet<ByteString>? selected = null
    )
    {
        var named = history.At(request.To.Revision);
        var expected = keys.Select(key => (key, named[key].Value)).ToList();
        var printed = Merge<RestoreResponse>(await RunAsync(member, [.. command, "--dry-run", "--output=json"]));
        var shown = await CallAsync<RestoreResponse>("restore", new RestoreRequest(request) { DryRun = true });
        var rows = shown.Changes.Where(change => selected?.Contains(change.Key) ?? true).ToList();
        Assert.Equal(request.To.Revision, printed.To.Revision);
        Assert.Equal(expected, printed.Changes.Select(Written));
        Assert.Equal(expected, rows.Select(Written));

        var before = history.Current;
        switch (history.Random.Next(4))
        {
            case 0:
                await RunAsync(member, [.. command, "--yes"]);
                break;
            case 1:
                foreach (var row in rows)
                    await CallAsync<RestoreResponse>(
                        "restore",
                        new RestoreRequest(request)
                        {
                            Key = row.Key,
                            RangeEnd = ByteString.Empty,
                            PlannedRevision = shown.Header.Revision,
                        }
                    );
                break;
            default:
                keys = [];
                break;
        }
        Assert.Equal(before.SetItems(named.Where(pair => keys.Contains(pair.Key))), await history.RecordAsync());

        static (string, string) Written(Change change) =>
            (change.Key.ToStringUtf8(), change.After.Value.ToStringUtf8());
    }

    async Task<T> CallAsync<T>(string method, IMessage request)
        where T : IMessage<T>, new()
    {
        var json = new JsonFormatter(JsonFormatter.Settings.Default.WithPreserveProtoFieldNames(true)).Format(request);
        var response = await console.PostAsync($"/v3/history/{method}", json);
        Assert.True(response.Status == HttpStatusCode.OK, response.Text);
        return Merge<T>(response.Text);
    }

    /// <summary>Merges the lines of a stream, which the console wraps in an object.</summary>
    static T Merge<T>(string lines)
        where T : IMessage<T>, new()
    {
        var merged = new T();
        foreach (var line in lines.TrimEnd().Split('\n').Select(text => System.Text.Json.Nodes.JsonNode.Parse(text)!))
            merged.MergeFrom(JsonParser.Default.Parse<T>((line["result"] ?? line).ToJsonString()));
        return merged;
    }
}
