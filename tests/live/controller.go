// A controller that keeps one slot on the shard of a given node. It never exits.
//
// usage: controller HOST:PORT,... SLOT NODE_ID [ignore-failover]
//
// With ignore-failover, it keeps addressing the given node after a replica has replaced it.
package main

import (
    "bufio"
    "errors"
    "fmt"
    "io"
    "net"
    "os"
    "strconv"
    "strings"
    "time"
)

// node is the line that a server reports for itself in CLUSTER NODES.
type node struct {
    address, id, masterID string
    ownsSlot, isOpen      bool
}

// readReply returns the strings of a reply, with arrays flattened.
func readReply(reader *bufio.Reader) ([]string, error) {
    line, err := reader.ReadString('\n')
    if err != nil {
        return nil, err
    }
    text := strings.TrimSpace(line[1:])
    size, _ := strconv.Atoi(text)
    switch line[0] {
    case '-':
        return nil, errors.New(text)
    case '$':
        data := make([]byte, size+2)
        _, err := io.ReadFull(reader, data)
        return []string{string(data[:size])}, err
    case '*':
        var items []string
        for ; size > 0 && err == nil; size-- {
            var item []string
            item, err = readReply(reader)
            items = append(items, item...)
        }
        return items, err
    }
    return []string{text}, nil
}

func call(address string, args ...string) ([]string, error) {
    connection, err := net.Dial("tcp", address)
    if err != nil {
        return nil, err
    }
    defer connection.Close()
    request := fmt.Sprintf("*%d\r\n", len(args))
    for _, arg := range args {
        request += fmt.Sprintf("$%d\r\n%s\r\n", len(arg), arg)
    }
    if _, err := io.WriteString(connection, request); err != nil {
        return nil, err
    }
    return readReply(bufio.NewReader(connection))
}

func inspect(address, slot string) (node, error) {
    result := node{address: address}
    reply, err := call(address, "CLUSTER", "NODES")
    if err != nil {
        return result, err
    }
    number, _ := strconv.Atoi(slot)
    for _, line := range strings.Split(reply[0], "\n") {
        if !strings.Contains(line, "myself") {
            continue
        }
        fields := strings.Fields(line)
        result.id, result.masterID = fields[0], fields[3]
        for _, field := range fields[8:] {
            bounds := strings.Split(field, "-")
            first, err := strconv.Atoi(bounds[0])
            last, _ := strconv.Atoi(bounds[len(bounds)-1])
            result.ownsSlot = result.ownsSlot || (err == nil && first <= number && number <= last)
            result.isOpen = result.isOpen || bounds[0] == "["+slot
        }
    }
    return result, nil
}

func setSlot(on node, slot string, args ...string) error {
    _, err := call(on.address, append([]string{"CLUSTER", "SETSLOT", slot}, args...)...)
    return err
}

func migrate(source, target node, slot string) error {
    if err := setSlot(target, slot, "IMPORTING", source.id); err != nil {
        return err
    }
    if err := setSlot(source, slot, "MIGRATING", target.id); err != nil {
        return err
    }
    host, port, _ := net.SplitHostPort(target.address)
    for {
        keys, err := call(source.address, "CLUSTER", "GETKEYSINSLOT", slot, "10")
        if err != nil {
            return err
        }
        if len(keys) == 0 {
            return setSlot(target, slot, "NODE", target.id)
        }
        command := []string{"MIGRATE", host, port, "", "0", "5000", "REPLACE", "KEYS"}
        if _, err := call(source.address, append(command, keys...)...); err != nil {
            // An importing node ignores gossip about the slot, and so misses a new owner.
            setSlot(target, slot, "STABLE")
            return err
        }
    }
}

// reconcile takes the next step. It acts only while every node replies.
func reconcile(addresses []string, slot, targetID string, followsFailover bool) error {
    var nodes, owners []node
    byID := map[string]node{}
    for _, address := range addresses {
        each, err := inspect(address, slot)
        if err != nil {
            return err
        }
        nodes, byID[each.id] = append(nodes, each), each
        if each.ownsSlot {
            owners = append(owners, each)
        }
    }
    target := byID[targetID]
    if followsFailover && target.masterID != "-" {
        target = byID[target.masterID]
    }
    if len(owners) != 1 {
        return fmt.Errorf("the slot has %d owners", len(owners))
    }
    if !target.ownsSlot {
        return migrate(owners[0], target, slot)
    }
    for _, each := range nodes {
        if each.isOpen {
            // A Valkey replica that restarts can keep the slot open. Its master replicates SETSLOT.
            if each.masterID != "-" {
                each = byID[each.masterID]
            }
            return setSlot(each, slot, "STABLE")
        }
    }
    return nil
}

func main() {
    addresses := strings.Split(os.Args[1], ",")
    for ; ; time.Sleep(20 * time.Millisecond) {
        if err := reconcile(addresses, os.Args[2], os.Args[3], len(os.Args) == 4); err != nil {
            fmt.Println(err)
        }
    }
}
