using System.Collections;
using Google.Protobuf;

namespace Chaos.Tests;

/// <summary>Formats messages on one line, with keys as text. Long values and lists are shortened.</summary>
static class MessageText
{
    const int MaxItems = 12;
    const int MaxBytes = 40;

    public static string Of(object? value) =>
        value switch
        {
            null => "nothing",
            ResponseHeader header => $"{{revision:{header.Revision} term:{header.RaftTerm}}}",
            IMessage message => $"{{{string.Join(' ', FieldsOf(message))}}}",
            ByteString { Length: > MaxBytes } bytes => $"{bytes.ToStringUtf8()[..(MaxBytes / 2)]}({bytes.Length} B)",
            ByteString bytes => bytes.ToStringUtf8(),
            ICollection items => $"[{string.Join(' ', items.Cast<object>().Take(MaxItems).Select(Of))}"
                + (items.Count > MaxItems ? $" and {items.Count - MaxItems} more]" : "]"),
            _ => $"{value}",
        };

    static IEnumerable<string> FieldsOf(IMessage message) =>
        from field in message.Descriptor.Fields.InFieldNumberOrder()
        let value = field.Accessor.GetValue(message)
        where !IsDefault(value)
        select $"{field.Name}:{Of(value)}";

    static bool IsDefault(object? value) =>
        value is null or false or 0L or 0UL or "" or ByteString { IsEmpty: true } or ICollection { Count: 0 }
        || (value is Enum && (int)value == 0);
}
