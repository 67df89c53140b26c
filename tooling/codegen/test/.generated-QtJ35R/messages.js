// Generated from ../../proto by 'pnpm generate'. Do not edit.
import $protobuf from "protobufjs/minimal.js";

const $Reader = $protobuf.Reader, $Writer = $protobuf.Writer, $util = $protobuf.util;
const $Object = $util.global.Object, $undefined = $util.global.undefined, $Error = $util.global.Error, $RangeError = $util.global.RangeError;

const $root = {};

// A 64-bit varint as a safe integer. protobufjs would give a Long object wherever the application happens to have the
// package 'long', and a rounded number where not; this gives a number everywhere and refuses what a number cannot hold.
function $uint64(reader) {
  const bytes = reader.buf;
  let value = 0;
  let weight = 1;
  for (let count = 0; count < 10; count++) {
    if (reader.pos >= reader.len) throw $RangeError('index out of range');
    const byte = bytes[reader.pos++];
    value += (byte & 127) * weight;
    if (byte < 128) {
      if (value > 9007199254740991) throw $RangeError('not a safe integer');
      return value;
    }
    weight *= 128;
  }
  throw $RangeError('invalid varint encoding');
}

function $uint64s(reader, values) {
  const end = reader.uint32() + reader.pos;
  if (end > reader.len) throw $RangeError('index out of range');
  while (reader.pos < end) values.push($uint64(reader));
  if (reader.pos !== end) throw $RangeError('index out of range');
}

export const fixture = $root.fixture = (() => {

    const fixture = {};

    fixture.Numbers = (function() {

        const Numbers = function (properties) {
            this.many = [];
            if (properties)
                for (let keys = $Object.keys(properties), i = 0; i < keys.length; ++i)
                    if (properties[keys[i]] != null && keys[i] !== "__proto__")
                        this[keys[i]] = properties[keys[i]];
        };

        Numbers.prototype.one = 0;
        Numbers.prototype.many = $util.emptyArray;
        Numbers.prototype.maybe = null;
        Numbers.prototype.payload = $util.newBuffer([]);
        Numbers.prototype.inner = null;
        Numbers.prototype.number = null;
        Numbers.prototype.word = null;

        let $oneOfFields;

        // Virtual OneOf for proto3 optional field
        $Object.defineProperty(Numbers.prototype, "_maybe", {
            get: $util.oneOfGetter($oneOfFields = ["maybe"]),
            set: $oneOfSetter($oneOfFields)
        });

        $Object.defineProperty(Numbers.prototype, "kind", {
            get: $util.oneOfGetter($oneOfFields = ["number", "word"]),
            set: $oneOfSetter($oneOfFields)
        });

        Numbers.create = function(properties) {
            return new Numbers(properties);
        };

        Numbers.encode = function (message, writer, _depth) {
            if (!writer)
                writer = $Writer.create();
            if (_depth === $undefined)
                _depth = 0;
            if (_depth > $util.recursionLimit)
                throw $Error("max depth exceeded");
            if (message.one != null && $Object.hasOwnProperty.call(message, "one") && (typeof message.one === "object" ? message.one.low || message.one.high : message.one !== 0))
                writer.uint32(8).uint64(message.one);
            if (message.many != null && message.many.length)
                writer.uint32(18).uint64s(message.many);
            if (message.maybe != null && $Object.hasOwnProperty.call(message, "maybe"))
                writer.uint32(24).uint64(message.maybe);
            if (message.payload != null && $Object.hasOwnProperty.call(message, "payload") && message.payload.length)
                writer.uint32(34).bytes(message.payload);
            if (message.inner != null && $Object.hasOwnProperty.call(message, "inner"))
                $root.fixture.Numbers.encode(message.inner, writer.uint32(42).fork(), _depth + 1).ldelim();
            if (message.number != null && $Object.hasOwnProperty.call(message, "number"))
                writer.uint32(48).uint64(message.number);
            if (message.word != null && $Object.hasOwnProperty.call(message, "word"))
                writer.uint32(58).string(message.word);
            if (message.$unknowns != null && $Object.hasOwnProperty.call(message, "$unknowns"))
                for (let i = 0; i < message.$unknowns.length; ++i)
                    writer.raw(message.$unknowns[i]);
            return writer;
        };

        Numbers.decode = function (reader, length, _end, _depth, _target) {
            if (!(reader instanceof $Reader))
                reader = $Reader.create(reader);
            if (_depth === $undefined)
                _depth = 0;
            if (_depth > $Reader.recursionLimit)
                throw $Error("max depth exceeded");
            let end, message, value;
            if (length === $undefined)
                end = reader.len;
            else {
                end = reader.pos + length;
                if (end > reader.len)
                    throw $RangeError("index out of range");
                length = reader.len;
                reader.len = end;
            }
            message = _target || new $root.fixture.Numbers();
            while (reader.pos < end) {
                let start = reader.pos;
                let tag = reader.tag();
                if (tag === _end) {
                    _end = $undefined;
                    break;
                }
                let wireType = tag & 7;
                switch (tag >>>= 3) {
                case 1: {
                        if (wireType !== 0)
                            break;
                        if (typeof (value = $uint64(reader)) === "object" ? value.low || value.high : value !== 0)
                            message.one = value;
                        else
                            delete message.one;
                        continue;
                    }
                case 2: {
                        if (wireType === 2) {
                            if (!(message.many && message.many.length))
                                message.many = [];
                            $uint64s(reader, message.many);
                            continue;
                        }
                        if (wireType !== 0)
                            break;
                        if (!(message.many && message.many.length))
                            message.many = [];
                        message.many.push($uint64(reader));
                        continue;
                    }
                case 3: {
                        if (wireType !== 0)
                            break;
                        message.maybe = $uint64(reader);
                        message._maybe = "maybe";
                        continue;
                    }
                case 4: {
                        if (wireType !== 2)
                            break;
                        if ((value = reader.bytes()).length)
                            message.payload = value;
                        else
                            delete message.payload;
                        continue;
                    }
                case 5: {
                        if (wireType !== 2)
                            break;
                        message.inner = $root.fixture.Numbers.decode(reader, reader.size(), $undefined, _depth + 1, message.inner);
                        continue;
                    }
                case 6: {
                        if (wireType !== 0)
                            break;
                        message.number = $uint64(reader);
                        message.kind = "number";
                        continue;
                    }
                case 7: {
                        if (wireType !== 2)
                            break;
                        message.word = reader.stringVerify();
                        message.kind = "word";
                        continue;
                    }
                }
                reader.skipType(wireType, _depth, tag);
                if (!reader.discardUnknown) {
                    $util.makeProp(message, "$unknowns", false);
                    (message.$unknowns || (message.$unknowns = [])).push(reader.raw(start, reader.pos));
                }
            }
            if (length !== $undefined) {
                if (reader.pos !== end)
                    throw $RangeError("index out of range");
                reader.len = length;
            }
            if (_end !== $undefined)
                throw $Error("missing end group");
            return message;
        };

        return Numbers;
    })();

    return fixture;
})();

export {
  $root as default
};

// Sets which field of several a message has. protobufjs deletes all others, which takes longer than to read a short
// message; this deletes those that are there.
function $oneOfSetter(fields) {
  return function (name) {
    for (const field of $Object.keys(this)) if (field !== name && fields.includes(field)) delete this[field];
  };
}
