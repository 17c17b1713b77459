namespace Operator.Core.Model;

/// <summary>
/// Truncates external text for use in the status. Events, webhooks and members can return up to a megabyte of text. A
/// status of that size would exceed the operator's own read limit.
/// </summary>
public static class BoundedText
{
    /// <summary>The maximum length of a message, in characters. One status can contain a hundred messages.</summary>
    const int DefaultMaxLength = 2048;

    public static string Truncate(string text, int maxLength = DefaultMaxLength) =>
        text.Length <= maxLength ? text : $"{text[..maxLength]}...";
}
